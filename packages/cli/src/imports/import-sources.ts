import { upgradePlanFileSchema } from '@hoodcloud/contracts/files/upgrade-plan-file';
import { FileFormatError, parseYamlFile } from '@hoodcloud/contracts/files/yaml-file';
import { followPlanInfo } from '@hoodcloud/contracts/releases/follow-plan-info';
import { readGithubRelease } from '@hoodcloud/domain/release/find/github-release';
import { readCosmosRegistry } from '@hoodcloud/domain/release/import/cosmos-registry';
import { findUpgradePlan, planAnnouncement } from '@hoodcloud/domain/release/import/upgrade-plan';
import type { CommandIo } from '../command/command-io.ts';
import { CliError } from '../core/cli-error.ts';
import type { ExitCode } from '../core/exit-code.ts';
import { finishImport } from './finish-import.ts';
import { byPlatform, type ImportOptions } from './import-options.ts';
import { parseJson, readSource, type Source } from './read-source.ts';

type Import<Own> = (io: CommandIo, args: readonly string[], options: ImportOptions & Own) => Promise<ExitCode>;

/** `hoodctl import cosmos-registry` */
export const importCosmosRegistry: Import<{ chainRegistry: string; name: string }> = async (io, _args, options) => {
  const source = await readSource(io, options.chainRegistry);
  const { name: version, targetVersion = null } = options;
  const announcement = readCosmosRegistry(parseJson(source), { file: source.name, version, targetVersion });
  return finishImport(io, announcement, options);
};

/** `hoodctl import upgrade-plan` */
export const importUpgradePlan: Import<{ plan: string }> = async (io, _args, options) => {
  const source = await readSource(io, options.plan);
  const plan = findUpgradePlan(source.text, source.name, parsePlan(source));
  const read = await followPlanInfo(plan.info, plan.place, {
    readText: async (url) => (await readSource(io, url)).text,
  });
  return finishImport(io, planAnnouncement(plan, read, options.targetVersion ?? null), options);
};

/** The SDK's CLI prints YAML unless it is asked for JSON. Undefined for any other text. */
function parsePlan({ name, text }: Source): unknown {
  if (/^\s*(?:\{|\/\/|```json)/.test(text)) return parseJson({ name, text });
  if (!/^(?:plan|proposal|messages|content|height|info|binaries):/m.test(text)) return undefined;
  try {
    return parseYamlFile(name, text, upgradePlanFileSchema);
  } catch (error) {
    if (!(error instanceof FileFormatError)) throw error;
    throw new CliError(`${name} is not valid YAML.`, { details: error.problems, cause: error });
  }
}

/** `hoodctl import github-release` */
export const importGithubRelease: Import<{ releaseJson: string; asset: string[] }> = async (io, _args, options) => {
  const source = await readSource(io, options.releaseJson);
  const { binary, targetVersion = null, platform: platforms } = options;
  const question = {
    file: source.name,
    binary,
    targetVersion,
    platforms,
    assets: byPlatform('--asset', options.asset),
  };
  const { published, ...announcement } = readGithubRelease(parseJson(source), question);
  return finishImport(io, announcement, options, published);
};
