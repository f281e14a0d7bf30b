import { SdkNode } from '../../governance/sdk-node.ts';
import type { DoubleSignCheck } from '../../lifecycle/double-sign-check.ts';
import type { SigningComponent } from '../signing-reader.ts';
import { statusOf } from './cometbft-reader.ts';
import { readNodeConfig } from './node-config.ts';

/** Forks of Tendermint v0.35 spell it with hyphens. */
const SETTING = /^[ \t]*double[-_]sign[-_]check[-_]height[ \t]*=[ \t]*["']?(\d+)/m;

/** Reads a component's `double_sign_check_height`. It is off for one without a CometBFT config. */
export function doubleSignCheckOf({ probes, dataDir }: SigningComponent): DoubleSignCheck {
  return {
    blocks: async (pid) => {
      const config = await readNodeConfig(pid, dataDir);
      return Number(config?.given('consensus.double_sign_check_height') ?? SETTING.exec(config?.toml ?? '')?.[1]) || 0;
    },
    isInConsensus: async () => {
      const endpoint = probes.endpoint('rpc');
      if (endpoint === null) return null;
      // Its port is closed while it loads.
      const status = await new SdkNode(endpoint).call('status', {}).then(statusOf, String);
      return typeof status !== 'string' && !status.catchingUp;
    },
  };
}
