import type { ChainProfile } from '@hoodcloud/contracts/files/chain-profile';
import { parseYamlFile } from '@hoodcloud/contracts/files/yaml-file';
import { extendedProfileSchema } from '@hoodcloud/contracts/presets/extended-profile';
import { compileHealthExpression, type HealthExpression } from './health-expression.ts';
import { profileProblems } from './profile-problems.ts';

/** A chain's profile with its expressions ready to be evaluated. */
export interface LoadedProfile {
  readonly profile: ChainProfile;
  readonly healthy: HealthExpression;
  readonly synced: HealthExpression;
  readonly ready: HealthExpression | null;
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
