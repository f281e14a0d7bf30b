import { asRecord, asText } from '@hoodcloud/domain/release/import/announcement';
import { NodeFailure, type SdkNode } from '../../governance/sdk-node.ts';
import type { PowerReading } from '../signing-reader.ts';

/** A validator is absent if this many commits in a row lack its vote. A healthy one is late now and then. */
const COMMITS = 3;
/** The most that `validators` returns at once. */
const PAGE = 100;
/** The `block_id_flag` of a missing vote. A vote for nil shows that its validator is online. */
const ABSENT = 1;

interface Commit {
  readonly setHash: string | null;
  readonly setSize: number;
  readonly voters: ReadonlySet<unknown>;
}

interface Position {
  readonly address: string;
  readonly hasPower: boolean;
  readonly earliest: number;
  readonly latest: number;
}

/** Reads a validator's share of its chain, and which validators the chain is doing without. */
export class VotingPower {
  readonly #node: SdkNode;
  #commits: ReadonlyMap<number, Commit> = new Map();
  #set: { readonly hash: string | null; readonly powers: ReadonlyMap<string, bigint> } | null = null;

  constructor(node: SdkNode) {
    this.#node = node;
  }

  /** @returns null if the node does not say, which is no fault of its signing */
  async read(position: Position): Promise<PowerReading | null> {
    if (!position.hasPower) return { own: 0n, total: 0n, absent: {} };
    return this.#count(position).catch((error: unknown) => {
      if (error instanceof NodeFailure) return null;
      throw error;
    });
  }

  async #count({ address, earliest, latest }: Position): Promise<PowerReading | null> {
    // The newest commit is the node's own view, and lacks the votes that are still on their way.
    const last = latest - 1;
    const commits = new Map<number, Commit>();
    for (let height = last; height > last - COMMITS && height >= earliest; height--) {
      commits.set(height, this.#commits.get(height) ?? (await this.#commit(height)));
    }
    this.#commits = commits;
    const newest = commits.get(last);
    if (newest === undefined) return null;
    if (newest.setHash === null || this.#set?.hash !== newest.setHash) {
      this.#set = { hash: newest.setHash, powers: await this.#powers(last, newest.setSize) };
    }
    const { powers } = this.#set;
    const recent = [...commits.values()];
    const absent = [...powers].filter(([one]) => !recent.some(({ voters }) => voters.has(one)));
    const total = sumOf([...powers]);
    // No block is committed without a third of the power, so these commits do not name all of their voters.
    if (sumOf(absent) * 3n >= total) return null;
    return { own: powers.get(address) ?? 0n, total, absent: Object.fromEntries(absent) };
  }

  async #commit(height: number): Promise<Commit> {
    const signed = asRecord(asRecord(await this.#node.call('commit', { height: `${height}` }))?.signed_header);
    const votes = asRecord(signed?.commit)?.signatures;
    if (!Array.isArray(votes)) throw new NodeFailure(`commit gave no signatures for block ${height}`);
    return {
      setHash: asText(asRecord(signed?.header)?.validators_hash),
      setSize: votes.length,
      voters: new Set(votes.filter((vote) => vote?.block_id_flag !== ABSENT).map((vote) => vote?.validator_address)),
    };
  }

  async #powers(height: number, size: number): Promise<Map<string, bigint>> {
    const powers = new Map<string, bigint>();
    for (let page = 1; page <= Math.ceil(size / PAGE); page++) {
      const result = await this.#node.call('validators', { height: `${height}`, page: `${page}`, per_page: `${PAGE}` });
      const listed = asRecord(result)?.validators;
      for (const entry of Array.isArray(listed) ? listed : []) {
        const { address, voting_power: power } = asRecord(entry) ?? {};
        if (typeof address === 'string' && /^\d{1,19}$/.test(String(power))) powers.set(address, BigInt(String(power)));
      }
    }
    // A total that does not fit would keep the whole heartbeat from being encoded.
    if (powers.size === size && sumOf([...powers]) < 2n ** 63n) return powers;
    throw new NodeFailure(`validators gave no set for block ${height}`);
  }
}

function sumOf(powers: readonly (readonly [string, bigint])[]): bigint {
  return powers.reduce((sum, [, power]) => sum + power, 0n);
}
