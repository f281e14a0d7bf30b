import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { readTextIfThere } from '../../host/read-if-there.ts';
import { send } from '../../probes/http-exchange.ts';

const TIMEOUT_MS = 2_000;

/**
 * The newest block in a CometBFT node's block store. The store is one block ahead of the height metric while that block
 * is not applied. Null when the node has no `config.toml` with an RPC address, or does not answer there.
 * @param dataDir of the component: the node's home, or its `data`
 */
export async function readStoredHeight(dataDir: string): Promise<number | null> {
  try {
    const config =
      (await readTextIfThere(join(dataDir, 'config', 'config.toml'))) ??
      (await readTextIfThere(join(dataDir, '..', 'config', 'config.toml')));
    const address = rpcAddressIn(config ?? '');
    if (address === null) return null;
    const response = await send(new URL(`http://${address}/status`), AbortSignal.timeout(TIMEOUT_MS));
    const height = /"latest_block_height":\s*"(\d+)"/.exec(await text(response))?.[1];
    return height === undefined ? null : Number(height);
  } catch {
    return null; // Optional evidence: most nodes are swapped by their log or plan file.
  }
}

/** `host:port` at which the `[rpc]` section of a `config.toml` makes the node listen. */
export function rpcAddressIn(config: string): string | null {
  const section = config.split(/^\s*\[/m).find((part) => part.startsWith('rpc]')) ?? '';
  const [, host, port] = /^\s*laddr\s*=\s*["']tcp:\/\/([\w.:[\]-]*):(\d+)["']/m.exec(section) ?? [];
  if (host === undefined || port === undefined) return null;
  return `${['', '0.0.0.0', '[::]'].includes(host) ? '127.0.0.1' : host}:${port}`;
}
