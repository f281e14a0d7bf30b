import { asRecord, asText } from '@hoodcloud/domain/release/import/announcement';
import { MARKS, type Mark } from '@hoodcloud/domain/signing/turns';
import { type CallResult, NodeFailure, type SdkNode } from '../../governance/sdk-node.ts';

/** CometBFT's default `max_request_batch_size`. */
const BATCH = 10;
/** The most that `validators` returns at once. */
const PAGE = 100;
/** Values of `block_id_flag`. */
const [ABSENT, NIL] = [1, 3];

/**
 * Replaces the votes of other validators with `null` in JSON text, because parsing them all is most of the cost of a
 * commit. Their number stays the same. A vote that is cut off, or written in another way, is left to the parser.
 */
export function withoutOtherVotes(address: string): (chunk: string) => string {
  const start = String.raw`\{\s*"block_id_flag": ?\d,\s*"validator_address": ?"(?!${address}")\w+",`;
  const vote = new RegExp(String.raw`${start}\s*"timestamp": ?"[^"\\]*",\s*"signature": ?"[^"\\]*"\s*\}`, 'g');
  return (chunk) => chunk.replace(vote, 'null');
}

/** Reads from the chain's commits what one validator did at each height. */
export class CommitMarks {
  readonly #node: SdkNode;
  readonly #address: string;
  readonly #abridge: (chunk: string) => string;
  /** The last validator set that was looked up. */
  #set: { readonly hash: string | null; readonly isMember: boolean } | null = null;

  constructor(node: SdkNode, address: string) {
    this.#node = node;
    this.#address = address;
    this.#abridge = withoutOtherVotes(address);
  }

  /**
   * Yields the heights in order, without those that the node cannot serve, as after pruning.
   * @throws NodeFailure if the last is one of those, or the node cannot be reached
   */
  async *between(first: number, last: number): AsyncGenerator<[height: number, mark: Mark]> {
    for (let from = first; from <= last; from += BATCH) {
      const heights = Array.from({ length: Math.min(BATCH, last - from + 1) }, (_, index) => from + index);
      for (const [index, commit] of (await this.#node.commits(heights, this.#abridge)).entries()) {
        const mark = await this.#markOf(from + index, commit);
        if (typeof mark === 'string') yield [from + index, mark];
        else if (from + index === last) throw new NodeFailure(mark.problem);
      }
    }
  }

  async #markOf(height: number, result: CallResult): Promise<Mark | { problem: string }> {
    if (typeof result === 'string') return { problem: result };
    const signed = asRecord(result.signed_header);
    const [header, votes] = [asRecord(signed?.header), asRecord(signed?.commit)?.signatures];
    if (result.canonical === false || !Array.isArray(votes) || votes.length === 0) {
      return { problem: `commit gave no final signatures for block ${height}` };
    }
    const flag = votes.find((vote) => vote?.validator_address === this.#address)?.block_id_flag ?? ABSENT;
    if (flag === NIL) return MARKS.nil;
    if (flag !== ABSENT) return header?.proposer_address === this.#address ? MARKS.proposed : MARKS.signed;
    // An absent vote has no address, so only the validator set shows whose it is.
    const hash = asText(header?.validators_hash);
    if (hash === null || this.#set?.hash !== hash) {
      const isMember = await this.#isMember(height, votes.length);
      if (typeof isMember === 'string') return { problem: isMember };
      this.#set = { hash, isMember };
    }
    return this.#set.isMember ? MARKS.missed : MARKS.notDue;
  }

  /** @returns a string that says why there is no telling */
  async #isMember(height: number, size: number): Promise<boolean | string> {
    let listed = 0;
    for (let page = 1; listed < size; page++) {
      const result = await this.#node.call('validators', { height: `${height}`, page: `${page}`, per_page: `${PAGE}` });
      if (typeof result === 'string') return result;
      const { validators } = result;
      if (!Array.isArray(validators) || validators.length === 0) return `validators gave no set for block ${height}`;
      if (validators.some((validator) => validator?.address === this.#address)) return true;
      listed += validators.length;
    }
    return false;
  }
}
