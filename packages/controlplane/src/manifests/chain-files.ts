import { isUtf8 } from 'node:buffer';
import type { ChainProfile } from '@hoodcloud/contracts/files/chain-profile';
import { type ChainRuntime, chainRuntimeSchema } from '@hoodcloud/contracts/files/chain-runtime';
import { FileFormatError, parseYamlFile } from '@hoodcloud/contracts/files/yaml-file';
import { presetOf } from '@hoodcloud/contracts/presets/extended-profile';
import type { Preset } from '@hoodcloud/contracts/presets/preset';
import type { MinisignKey } from '@hoodcloud/contracts/signature/minisign';
import type { HealthProbes } from '@hoodcloud/contracts/wire/agent-v1';
import { parseShare, type QuorumRule } from '@hoodcloud/domain/policy/quorum-facts';
import type { TrustRules } from '@hoodcloud/domain/release/trust-rules';
import { trustRulesOf } from './chain-start.ts';
import {
  assertSafeName,
  type ConfigDirProvider,
  ConfigFileNotFoundError,
  fileStamp,
  listConfigFolder,
  readConfigFile,
} from './config-dir.ts';
import { type LoadedProfile, parseProfile } from './parse-profile.ts';
import { healthProbesOf } from './wire-probes.ts';

interface Cached {
  readonly stamp: string;
  readonly value: unknown;
}

/**
 * Reads a chain's files: `{ConfigDir}/{chain_profile_id}/profile.yaml`, `runtime.yaml` and `templates/`. Parsed files
 * are cached until they change, because every heartbeat needs the profile.
 */
export class ChainFiles {
  readonly #configDir: ConfigDirProvider;
  readonly #cache = new Map<string, Cached>();

  readonly #manifestKeys: readonly string[] | null;

  /** @param manifestKeys the keys that may sign manifests; if empty, no signature is required */
  constructor(configDir: ConfigDirProvider, manifestKeys: readonly MinisignKey[] = []) {
    this.#configDir = configDir;
    this.#manifestKeys = manifestKeys.length === 0 ? null : manifestKeys.map(({ id }) => id);
  }

  /** @throws ConfigFileNotFoundError, or FileFormatError, which includes invalid CEL expressions */
  async profile(chainProfileId: string): Promise<LoadedProfile> {
    assertSafeName('chain_profile_id', chainProfileId);
    const file = `${chainProfileId}/profile.yaml`;
    return this.#parsed(file, (bytes) => parseProfile(file, bytes, chainProfileId));
  }

  /**
   * Null when the chain has no runtime file.
   * @throws FileFormatError
   */
  async runtime(chainProfileId: string): Promise<ChainRuntime | null> {
    assertSafeName('chain_profile_id', chainProfileId);
    const file = `${chainProfileId}/runtime.yaml`;
    if ((await fileStamp(this.#configDir(), file)) === null) return null;
    return this.#parsed(file, (bytes) => parseYamlFile(file, bytes, chainRuntimeSchema));
  }

  /**
   * Text of a template; its name is one plain file name.
   * @throws ConfigFileNotFoundError, UnsafeNameError, FileFormatError
   */
  async template(chainProfileId: string, name: string): Promise<string> {
    assertSafeName('chain_profile_id', chainProfileId);
    assertSafeName('template', name);
    const file = `${chainProfileId}/templates/${name}`;
    const bytes = await readConfigFile(this.#configDir(), file);
    if (!bytes)
      throw new ConfigFileNotFoundError(file, 'write the template there or correct its name in config_changes');
    if (!isUtf8(bytes)) throw new FileFormatError([`${file}: is not UTF-8: save it as UTF-8`]);
    return bytes.toString('utf8');
  }

  /** The chains that have a profile, sorted. */
  async chains(): Promise<string[]> {
    const names = await listConfigFolder(this.#configDir(), '.');
    const stamps = await Promise.all(names.map((name) => fileStamp(this.#configDir(), `${name}/profile.yaml`)));
    return names.filter((_, index) => stamps[index] !== null);
  }

  /** The chain's longest normal pause between blocks; null when it has none or no profile. */
  async maxBlockIntervalMs(chainProfileId: string): Promise<number | null> {
    const seconds = (await this.#health(chainProfileId))?.max_block_interval_seconds;
    return seconds === undefined ? null : seconds * 1000;
  }

  /** The names of the duties that are evaluated from node metrics. Empty when the chain has no profile. */
  async dutyNames(chainProfileId: string): Promise<readonly string[]> {
    try {
      return (await this.profile(chainProfileId)).profile.duties.flatMap(({ name, free_expression }) =>
        free_expression ? [name] : [],
      );
    } catch (error) {
      if (error instanceof ConfigFileNotFoundError) return [];
      throw error;
    }
  }

  /** `health.height_metric`; null when the chain has no profile, or its profile names none. */
  async heightMetric(chainProfileId: string): Promise<string | null> {
    return (await this.#health(chainProfileId))?.height_metric ?? null;
  }

  /** How a component's health is read, for the command that upgrades it. Null when the chain has no profile. */
  async healthProbes(chainProfileId: string, binaryName: string): Promise<HealthProbes | null> {
    const loaded = await this.#profile(chainProfileId);
    return loaded && healthProbesOf(loaded.profile, binaryName);
  }

  /** The preset that a component follows. Null when it has none, or the chain has no profile. */
  async preset(chainProfileId: string, binaryName: string): Promise<Preset | null> {
    const loaded = await this.#profile(chainProfileId);
    return loaded && presetOf(loaded.profile, binaryName);
  }

  /** How long a started process must run without restarting. Null when the chain has no profile. */
  async stableMs(chainProfileId: string): Promise<number | null> {
    const seconds = (await this.#health(chainProfileId))?.stable_seconds;
    return seconds === undefined ? null : seconds * 1000;
  }

  /** How much of the chain's voting power may be down. Null when the profile has no quorum rule. */
  async quorum(chainProfileId: string): Promise<QuorumRule | null> {
    const quorum = (await this.#profile(chainProfileId))?.profile.quorum;
    const limit = quorum && parseShare(quorum.limit);
    return quorum && limit ? { limit, nodeTypes: quorum.node_types } : null;
  }

  /** The chain's trust requirements for releases of a binary. Null when the chain has no profile. */
  async trustRules(chainProfileId: string, binaryName: string): Promise<TrustRules | null> {
    const { profile } = (await this.#profile(chainProfileId)) ?? {};
    if (!profile) return null;
    const rules = trustRulesOf(profile, await this.runtime(chainProfileId), binaryName);
    return { ...rules, manifestKeys: this.#manifestKeys };
  }

  async #health(chainProfileId: string): Promise<ChainProfile['health'] | null> {
    return (await this.#profile(chainProfileId))?.profile.health ?? null;
  }

  async #profile(chainProfileId: string): Promise<LoadedProfile | null> {
    try {
      return await this.profile(chainProfileId);
    } catch (error) {
      if (error instanceof ConfigFileNotFoundError) return null;
      throw error;
    }
  }

  async #parsed<Value>(file: string, parse: (bytes: Uint8Array) => Value): Promise<Value> {
    const stamp = await fileStamp(this.#configDir(), file);
    if (stamp === null)
      throw new ConfigFileNotFoundError(
        file,
        'every chain needs it; see examples/chains (the directory is HOODCLOUD_CONFIG_DIR; npm start prints it)',
      );
    const cached = this.#cache.get(file);
    if (cached?.stamp === stamp) return cached.value as Value;
    const bytes = await readConfigFile(this.#configDir(), file);
    if (!bytes) throw new ConfigFileNotFoundError(file, 'it was removed while it was being read');
    const value = parse(bytes);
    this.#cache.set(file, { stamp, value });
    return value;
  }
}
