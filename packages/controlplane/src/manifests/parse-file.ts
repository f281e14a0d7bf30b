import { isUtf8 } from 'node:buffer';
import type { ChainProfile } from '@hoodcloud/contracts/files/chain-profile';
import { chainRuntimeSchema } from '@hoodcloud/contracts/files/chain-runtime';
import { type UpgradeManifest, upgradeManifestSchema } from '@hoodcloud/contracts/files/upgrade-manifest';
import { FileFormatError, parseYamlFile } from '@hoodcloud/contracts/files/yaml-file';
import { extendedProfileSchema } from '@hoodcloud/contracts/presets/extended-profile';
import { chainPathOf } from '@hoodcloud/domain/chain-config/chain-paths';
import type { ChainFile, LoadFacts } from '@hoodcloud/domain/chain-config/next-snapshot';
import { DomainError } from '@hoodcloud/domain/state/errors';
import { assertSafeName } from './config-dir.ts';
import { compileHealthExpression, type HealthExpression } from './health-expression.ts';
import { profileProblems } from './profile-problems.ts';

/** A chain's profile with its expressions ready to be evaluated. */
export interface LoadedProfile {
  readonly profile: ChainProfile;
  readonly healthy: HealthExpression;
  readonly synced: HealthExpression;
  readonly ready: HealthExpression | null;
}

/** Keeps a file's value or error for as long as the file is in use. The result throws FileFormatError. */
function parsedOnce<Value>(parse: (file: ChainFile, chain: string) => Value): (file: ChainFile) => Value {
  const results = new WeakMap<ChainFile, { readonly value: Value } | { readonly error: unknown }>();
  return (file) => {
    if (file.refusal) throw new FileFormatError(file.refusal);
    let result = results.get(file);
    try {
      result ??= { value: parse(file, chainPathOf(file.path)?.chain ?? '') };
    } catch (error) {
      result = { error };
    }
    results.set(file, result);
    if ('error' in result) throw result.error;
    return result.value;
  };
}

export const profileOf = parsedOnce(({ path, content }, chain) => parseProfile(path, content, chain));

export const runtimeOf = parsedOnce(({ path, content }) => parseYamlFile(path, content, chainRuntimeSchema));

export const manifestOf = parsedOnce(({ path, content }, chain) => {
  assertSafeName('upgrade_id', upgradeIdOf(path));
  return parseManifest(path, content, chain, upgradeIdOf(path));
});

/** The text of a template. */
export const textOf = parsedOnce(({ path, content }) => {
  if (!isUtf8(content)) throw new FileFormatError([`${path}: is not UTF-8: save it as UTF-8`]);
  return Buffer.from(content).toString('utf8');
});

export function upgradeIdOf(manifestPath: string): string {
  return manifestPath.slice(manifestPath.lastIndexOf('/') + 1, -'.yaml'.length);
}

/** Validates a file of any kind. It never throws, so that no file can stop the loading of others. */
export const checkFile: LoadFacts['check'] = (file) => {
  const { chain, kind } = chainPathOf(file.path) ?? {};
  try {
    if (kind === 'manifest') {
      const templates = manifestOf(file).config_changes.map(({ template }) => `${chain}/templates/${template}`);
      return { errors: [], templates };
    }
    if (kind === 'profile') profileOf(file);
    else if (kind === 'runtime') runtimeOf(file);
    else if (kind === 'template' || file.refusal) textOf(file);
    return { errors: [], templates: [] };
  } catch (error) {
    if (error instanceof FileFormatError) return { errors: error.problems, templates: [] };
    return { errors: [`${file.path}: ${error instanceof DomainError ? error.message : String(error)}`], templates: [] };
  }
};

/** Parses a manifest; its ids must be those of its path, so that a copy with the old id is noticed. */
export function parseManifest(
  file: string,
  content: string | Uint8Array,
  chainProfileId: string,
  upgradeId: string,
): UpgradeManifest {
  const schema = upgradeManifestSchema.superRefine((manifest, context) => {
    if (manifest.upgrade_id !== upgradeId) {
      const message = `is "${manifest.upgrade_id}" but the file is named ${upgradeId}.yaml`;
      context.addIssue({ code: 'custom', path: ['upgrade_id'], message });
    }
    if (manifest.chain_profile_id !== chainProfileId) {
      const message = `is "${manifest.chain_profile_id}" but the file is in the directory of ${chainProfileId}`;
      context.addIssue({ code: 'custom', path: ['chain_profile_id'], message });
    }
  });
  return parseYamlFile(file, content, schema);
}

/** Parses a profile and compiles its expressions. @throws FileFormatError naming line and column of what is wrong */
export function parseProfile(file: string, content: string | Uint8Array, chainProfileId: string): LoadedProfile {
  const schema = extendedProfileSchema.superRefine((profile, context) => {
    if (profile.chain_profile_id !== chainProfileId) {
      const message = `is "${profile.chain_profile_id}" but the directory is named ${chainProfileId}`;
      context.addIssue({ code: 'custom', path: ['chain_profile_id'], message });
    }
    for (const { path, message } of profileProblems(profile)) context.addIssue({ code: 'custom', path, message });
  });
  const profile = parseYamlFile(file, content, schema);
  const { healthy_expression, synced_expression, ready_expression } = profile.health;
  return {
    profile,
    healthy: compileHealthExpression(healthy_expression),
    synced: compileHealthExpression(synced_expression),
    ready: ready_expression === undefined ? null : compileHealthExpression(ready_expression),
  };
}
