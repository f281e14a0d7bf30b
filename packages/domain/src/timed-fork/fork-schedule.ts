import { asRecord } from '../release/import/announcement.ts';

/** Ethereum forks both of its clients at the same time, and each is asked in its own way. */
export const FORK_LAYERS = ['execution', 'consensus'] as const;
export type ForkLayer = (typeof FORK_LAYERS)[number];

/** The rules that a client follows from a time on. */
export interface KnownFork {
  /** Epoch milliseconds; 0 for the rules of the genesis block. */
  readonly at: number;
  /** The fork ID or fork version. Empty if the client names none for its current rules. */
  readonly id: string;
  /** Such as `Fulu`; empty if the client gives none. */
  readonly name: string;
  /** By field, a text that is equal for all clients that agree on the field. */
  readonly parameters: Readonly<Record<string, string>>;
}

export interface ForkSchedule {
  /** The rules of the client's head block. */
  readonly current: KnownFork;
  /** Null if it knows of no later fork. */
  readonly next: KnownFork | null;
}

/** What a client said, or why there is no telling. The reason continues a sentence that names the client. */
export type ForkAnswer = ForkSchedule | { readonly unknown: string };

/** Clients write "not scheduled" as a time or epoch that is far away, usually 2^64 - 1. */
export const FAR_FUTURE = Date.UTC(2200, 0);

/** A fork has five or six today. */
export const MAX_FORK_PARAMETERS = 32;

const GENESIS_RULES: KnownFork = { at: 0, id: '', name: '', parameters: {} };
const MAX_DEPTH = 8;

/** The layer that a health probe reads; null if it is not one of Ethereum's. */
export function layerOfProbe(methodOrPath: string): ForkLayer | null {
  if (methodOrPath.startsWith('eth_')) return 'execution';
  return methodOrPath.startsWith('/eth/v') ? 'consensus' : null;
}

/** Reads the result of `eth_config` (EIP-7910). */
export function executionSchedule(result: unknown): ForkAnswer {
  const unreadable = { unknown: 'gave an answer to eth_config that does not follow EIP-7910' };
  const config = asRecord(result);
  if (config === null || !('current' in config)) return unreadable;
  // geth has no current fork on a chain whose forks were all at block numbers.
  const current = config.current === null ? GENESIS_RULES : executionFork(config.current);
  if (current === null) return unreadable;
  if ((config.next ?? null) === null) return { current, next: null };
  const next = executionFork(config.next);
  return next === null ? unreadable : { current, next: next.at < FAR_FUTURE ? next : null };
}

function executionFork(value: unknown): KnownFork | null {
  const { activationTime, precompiles, ...rest } = asRecord(value) ?? {};
  const seconds = wholeNumber(activationTime);
  const id = hexId(rest.forkId);
  if (seconds === null || id === null) return null;
  // A precompile is its address. Drafts of the EIP had other names, and had names and addresses the other way round.
  const addresses = Object.entries(asRecord(precompiles) ?? {}).map(([key, one]) =>
    canonical(key.startsWith('0x') ? key : one),
  );
  const fields = present(rest).map(([name, field]) => [name, canonical(field)]);
  const parameters = { ...Object.fromEntries(fields), precompiles: addresses.sort().join() };
  return { at: Math.min(seconds * 1000, FAR_FUTURE), id, name: '', parameters };
}

/** The `data` of a beacon node's answers. */
export interface BeaconAnswers {
  /** `/eth/v1/config/fork_schedule` */
  readonly forks: unknown;
  /** `/eth/v1/config/spec` */
  readonly spec: unknown;
  /** `/eth/v1/beacon/genesis` */
  readonly genesis: unknown;
  /** `/eth/v1/node/syncing` */
  readonly syncing: unknown;
}

interface Change {
  readonly epoch: number;
  readonly value: string;
}

/** Reads a beacon node's forks. One that changes only the blob limit has no version, and is in `BLOB_SCHEDULE`. */
export function consensusSchedule(answers: BeaconAnswers): ForkAnswer {
  const spec = asRecord(answers.spec) ?? {};
  const genesis = asRecord(answers.genesis) ?? {};
  const versions = changesIn(answers.forks, 'epoch', (fork) => hexId(fork.current_version));
  const limits = changesIn(spec.BLOB_SCHEDULE ?? [], 'EPOCH', (one) => wholeNumber(one.MAX_BLOBS_PER_BLOCK));
  const start = wholeNumber(genesis.genesis_time);
  const head = wholeNumber(asRecord(answers.syncing)?.head_slot);
  const slots = wholeNumber(spec.SLOTS_PER_EPOCH);
  const slotMs = wholeNumber(spec.SLOT_DURATION_MS) ?? (wholeNumber(spec.SECONDS_PER_SLOT) ?? 0) * 1000;
  if (!versions?.length || limits === null || start === null || head === null || !slots || !slotMs) {
    return { unknown: 'gave a fork schedule that does not follow the Beacon API' };
  }
  const forkAt = (epoch: number): KnownFork => {
    const version = versions.findLast((one) => one.epoch <= epoch);
    const limit = limits.findLast((one) => one.epoch === epoch)?.value;
    const isBlobOnly = limit !== undefined && version?.epoch !== epoch;
    const forkVersion = version?.value ?? '';
    return {
      at: epoch === 0 ? 0 : start * 1000 + epoch * slots * slotMs,
      id: isBlobOnly ? `${forkVersion}-${epoch}` : forkVersion,
      name: isBlobOnly ? `blobs-${limit}` : nameOfVersion(forkVersion, spec),
      parameters: {
        version: forkVersion,
        genesis_validators_root: canonical(genesis.genesis_validators_root ?? ''),
        // Some clients repeat in `BLOB_SCHEDULE` the limit that a fork has anyway.
        MAX_BLOBS_PER_BLOCK: limit === undefined || (!isBlobOnly && isBuiltInLimit(limit, spec)) ? '' : limit,
      },
    };
  };
  const epochs = [...versions, ...limits].map(({ epoch }) => epoch).sort((a, b) => a - b);
  const upcoming = epochs.find((epoch) => epoch * slots > head);
  const next = upcoming === undefined ? null : forkAt(upcoming);
  const current = forkAt(epochs.findLast((epoch) => epoch * slots <= head) ?? 0);
  return { current, next: next !== null && next.at < FAR_FUTURE ? next : null };
}

/** By epoch, and within one epoch by value, since fork versions rise. Null if any item is unreadable. */
function changesIn(
  list: unknown,
  epochField: string,
  read: (item: Readonly<Record<string, unknown>>) => string | number | null,
): Change[] | null {
  if (!Array.isArray(list)) return null;
  const changes: Change[] = [];
  for (const item of list.map((one) => asRecord(one) ?? {})) {
    const [epoch, value] = [wholeNumber(item[epochField]), read(item)];
    if (epoch === null || value === null) return null;
    changes.push({ epoch, value: String(value) });
  }
  return changes.sort((a, b) => a.epoch - b.epoch || (a.value < b.value ? -1 : 1));
}

function isBuiltInLimit(limit: string, spec: Readonly<Record<string, unknown>>): boolean {
  return [spec.MAX_BLOBS_PER_BLOCK, spec.MAX_BLOBS_PER_BLOCK_ELECTRA].some((one) => canonical(one) === limit);
}

function nameOfVersion(version: string, spec: Readonly<Record<string, unknown>>): string {
  const key = Object.keys(spec).find(
    (one) => /^[A-Z0-9]{1,20}_FORK_VERSION$/.test(one) && hexId(spec[one]) === version,
  );
  return key === undefined ? '' : key.slice(0, 1) + key.slice(1, key.indexOf('_')).toLowerCase();
}

function hexId(value: unknown): string | null {
  return typeof value === 'string' && /^0x[0-9a-f]{8}$/i.test(value) ? value.toLowerCase() : null;
}

/** 2^64 - 1 is rounded, which does no harm: it is only compared with far smaller numbers. */
function wholeNumber(value: unknown): number | null {
  const number = typeof value === 'string' && /^(\d{1,20}|0x[0-9a-f]{1,16})$/i.test(value) ? Number(value) : value;
  return typeof number === 'number' && Number.isInteger(number) && number >= 0 ? number : null;
}

/** The same text however a client orders keys and writes numbers or addresses. */
function canonical(value: unknown, depth = 0): string {
  if (typeof value === 'string' && /^(\d{1,80}|0x[0-9a-f]{1,64})$/i.test(value)) return BigInt(value).toString();
  if (typeof value !== 'object' || value === null) return String(value);
  if (depth === MAX_DEPTH) return '…';
  const fields = present(value).map(([key, field]) => `${JSON.stringify(key)}:${canonical(field, depth + 1)}`);
  return `{${fields.sort().join()}}`;
}

/** Some clients write `null` where others omit the field. */
function present(fields: object): [string, unknown][] {
  return Object.entries(fields).filter(([, value]) => value !== null);
}
