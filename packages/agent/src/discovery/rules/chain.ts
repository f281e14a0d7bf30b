import { basename } from 'node:path';
import type { ChainRecognition } from '@hoodcloud/contracts/presets/clients/preset';

export interface ChainFinding {
  /** Null unless it is certain. */
  readonly id: string | null;
  /** What the client calls it. */
  readonly name: string | null;
  readonly suggestion: string | null;
}

/** The chain that a client's name for it stands for. */
export function chainOf({ ids, likely }: ChainRecognition, name: string | null): ChainFinding {
  if (name === null) return { id: null, name, suggestion: likely ?? null };
  const key = /^0x[0-9a-f]+$/i.test(name) ? BigInt(name).toString() : name.toLowerCase();
  if (ids === undefined) return { id: chainIdFrom(name), name, suggestion: null };
  if (Object.hasOwn(ids, key)) return { id: ids[key] ?? null, name, suggestion: null };
  const suggestion = /^\d+$/.test(key) ? `chain-${key}` : basename(key).replace(/\.\w+$/, '');
  return { id: null, name: key, suggestion: chainIdFrom(suggestion) };
}

/** Text as a `chain_profile_id`: `evmos_9001-2` is `evmos-9001-2`. */
function chainIdFrom(text: string): string | null {
  const words = text.toLowerCase().match(/[a-z0-9]+/g) ?? [];
  return words.join('-').slice(0, 100) || null;
}
