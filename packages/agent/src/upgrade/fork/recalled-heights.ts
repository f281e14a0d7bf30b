import { constants } from 'node:fs';
import { rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { text } from 'node:stream/consumers';
import { makeListable } from '../../host/listable-directory.ts';
import { readTextIfThere } from '../../host/read-if-there.ts';
import { send } from '../../probes/http-exchange.ts';
import { backupHomeOf, backupRoot } from '../../runtime/backup/backup-manifest.ts';
import { PLAN_DIRECTORIES } from '../../runtime/service/plan-file.ts';
import type { Component } from '../executor/action.ts';

type Place = Pick<Component, 'dataDir' | 'backupHome' | 'binaryName'>;

/** What the host's disk says about the height of a node that does not answer. */
export interface RecalledHeights {
  /** The last height that an armed agent saw shortly before a fork; it may have been away since. */
  readonly remembered: number | null;
  /** The block before the last one that a CometBFT validator voted on. */
  readonly signed: number | null;
}

export async function recallHeights(place: Place): Promise<RecalledHeights> {
  const signingStates = PLAN_DIRECTORIES.map((name) => join(place.dataDir, name, 'priv_validator_state.json'));
  const [remembered = null, ...voted] = await Promise.all([pathOf(place), ...signingStates].map(heightIn));
  const last = voted.find((height) => height !== null) ?? null;
  return { remembered, signed: last === null ? null : last - 1 };
}

/** Keeps a height for the agent's next start, or forgets it. It is not synced, because the swap must not wait for that. */
export async function rememberHeight(place: Place, height: number | null): Promise<void> {
  const path = pathOf(place);
  if (height === null) return rm(path, { force: true });
  await makeListable(dirname(path));
  const flag = constants.O_WRONLY | constants.O_CREAT | constants.O_NOFOLLOW;
  // Overwritten in place, so that a killed agent leaves the height before and not an empty file.
  await writeFile(path, `${JSON.stringify({ height }).padEnd(32)}\n`, { flag, mode: 0o600 });
}

function pathOf(place: Place): string {
  return join(backupRoot(backupHomeOf(place)), `seen-height.${encodeURIComponent(place.binaryName)}.json`);
}

/** An unreadable file is one source of evidence less. */
async function heightIn(path: string): Promise<number | null> {
  const text = await readTextIfThere(path).catch(() => null);
  return Number(/"height":\s*"?(\d{1,15})\b/.exec(text ?? '')?.[1]) || null;
}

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
