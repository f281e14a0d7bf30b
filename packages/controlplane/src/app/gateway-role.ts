import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { payloadCipher } from '../db/payload-cipher.ts';
import { chainsFromPresets } from '../enrollment/chain-from-presets.ts';
import { startGateway } from '../gateway/gateway.ts';
import { readTlsFiles, watchTlsFiles } from '../gateway/tls-files.ts';
import { nameRunningComponent } from '../nodes/naming.ts';
import type { ProcessParts } from './process-parts.ts';
import { NEVER_FAILS, type RunningRole } from './role.ts';

/** A production build has the agents next to the executable. */
const BESIDE = join(import.meta.dirname, 'agents');
/** Where `npm run package` puts them, seen from the source tree. */
const BUILT_HERE = join(import.meta.dirname, '../../../../dist/agents');

/** Starts the gateway that agents connect to. */
export async function startGatewayRole(parts: ProcessParts): Promise<RunningRole> {
  const { db, log, config, chains, manifests, notifications } = parts;
  const tls = config.gatewayTls && (await readTlsFiles(config.gatewayTls));
  const gateway = await startGateway({
    db,
    log,
    notifications,
    chainHealth: parts.chainHealth,
    listen: config.gatewayListen,
    tls,
    plainLoopback: config.gatewayPlainLoopback ?? false,
    enrollment: {
      agentDir: config.agentDir ?? (existsSync(BESIDE) ? BESIDE : BUILT_HERE),
      address: config.gatewayAddress,
      prepareChain: chainsFromPresets(chains),
    },
    heartbeatIntervalMs: config.heartbeatIntervalMs,
    openPayload: payloadCipher(config.payloadKeys).open,
    downloadCredentials: parts.downloadCredentials,
    ...(config.sharedDownloads && { sharedDownloads: { privateOrigins: config.sources.privateOrigins } }),
    checksumSeen: async (nodeId, binaryName, runningChecksum) => {
      const component = { nodeId, binaryName, runningChecksum, installedChecksum: null };
      return (await nameRunningComponent(db, { chains, manifests }, component)) !== undefined;
    },
  });
  const unwatch =
    config.gatewayTls && tls
      ? watchTlsFiles(config.gatewayTls, tls, { log, changed: (changed) => gateway.replaceTls(changed) })
      : () => undefined;
  return {
    name: 'gateway',
    address: gateway.address,
    failed: NEVER_FAILS,
    stop: async () => {
      unwatch();
      await gateway.stop();
    },
  };
}
