import { fromBinary } from '@bufbuild/protobuf';
import {
  SlashingParamsResponseSchema,
  ValidatorSchema,
  type ValidatorSigningInfo,
  ValidatorSigningInfoSchema,
} from '@hoodcloud/contracts/wire/sdk-v1';
import { NodeFailure, type QueryPath, type SdkNode } from '../../governance/sdk-node.ts';
import type { SigningReading } from '../signing-reader.ts';

/** A query holds up the node's next block, so an answer is kept while nothing suggests that it has changed. */
const REFRESH_MS = 600_000;
/** Misses leave the window without a sign in the commits. */
const REFRESH_WITH_MISSES_MS = 60_000;
/** The first bytes of store keys, which are the same from SDK v0.43 on. */
const KEYS = { signingInfo: 0x01, validator: 0x21, operatorByAddress: 0x22 } as const;
/** The SDK's decimals have 18 places. */
const ONE = 10n ** 18n;

type Answer = Pick<SigningReading, 'standing' | 'missableBlocks'>;

interface Seen {
  readonly hasPower: boolean;
  /** The height of its latest missed block, or 0. */
  readonly lastMiss: number;
  readonly blockTimeMs: number;
}

/**
 * What the Cosmos SDK has recorded of one validator. It reads the stores by key, because the modules' own queries need
 * the chain's bech32 prefix, and find a validator by its consensus address only by listing all of them.
 */
export class SlashingState {
  readonly #node: SdkNode;
  readonly #address: Uint8Array;
  #last: (Seen & { readonly answer: Answer; readonly until: number }) | null = null;
  #allowed: { readonly misses: number | null; readonly until: number } | null = null;

  constructor(node: SdkNode, address: string) {
    this.#node = node;
    this.#address = Buffer.from(address, 'hex');
  }

  /** @throws NodeFailure */
  async read(seen: Seen): Promise<Answer> {
    const [last, now] = [this.#last, performance.now()];
    if (last?.hasPower === seen.hasPower && last.lastMiss >= seen.lastMiss && now < last.until) return last.answer;
    if (this.#allowed === null || now >= this.#allowed.until) {
      this.#allowed = { misses: await this.#allowedMisses(), until: now + REFRESH_MS };
    }
    const [answer, keepMs] = await this.#ask(seen, this.#allowed.misses);
    this.#last = { ...seen, answer, until: now + keepMs };
    return answer;
  }

  async #ask({ hasPower, blockTimeMs }: Seen, allowed: number | null): Promise<[Answer, keepMs: number]> {
    const stored = allowed === null ? null : await this.#stored('slashing', KEYS.signingInfo, this.#address);
    if (allowed === null || stored === null) return [{ standing: hasPower ? 'active' : 'inactive' }, REFRESH_MS];
    const info = fromBinary(ValidatorSigningInfoSchema, stored);
    if (info.tombstoned) return [{ standing: 'slashed' }, REFRESH_MS];
    const missed = Number(info.missedBlocksCounter);
    // Jailing resets the counter two blocks before it takes the power away.
    if ((!hasPower || missed === 0) && (await this.#isJailed(info, blockTimeMs))) return [{ standing: 'jailed' }, 0];
    if (!hasPower) return [{ standing: 'inactive' }, REFRESH_WITH_MISSES_MS];
    const missableBlocks = Math.max(0, allowed - missed);
    return [{ standing: 'active', missableBlocks }, missed > 0 ? REFRESH_WITH_MISSES_MS : REFRESH_MS];
  }

  /** Null without x/slashing. */
  async #allowedMisses(): Promise<number | null> {
    const value = await this.#query('/cosmos.slashing.v1beta1.Query/Params');
    const params = value && fromBinary(SlashingParamsResponseSchema, value).params;
    if (!params) return null;
    const required = params.signedBlocksWindow * BigInt(params.minSignedPerWindow);
    // The SDK rounds a half to the even number.
    const roundsDown = required % (2n * ONE) === ONE / 2n;
    return Number(params.signedBlocksWindow - (required + (roundsDown ? 0n : ONE / 2n)) / ONE);
  }

  /** `jailed_until` only says when it may be unjailed, but a chain with its own staking module shows no more. */
  async #isJailed({ jailedUntil }: ValidatorSigningInfo, blockTimeMs: number): Promise<boolean> {
    const operator = await this.#stored('staking', KEYS.operatorByAddress, this.#address);
    const validator = operator && (await this.#stored('staking', KEYS.validator, operator));
    return validator
      ? fromBinary(ValidatorSchema, validator).jailed
      : Number(jailedUntil?.seconds) * 1000 > blockTimeMs;
  }

  #stored(store: 'slashing' | 'staking', prefix: number, address: Uint8Array): Promise<Uint8Array | null> {
    return this.#query(`/store/${store}/key`, Uint8Array.of(prefix, address.length, ...address));
  }

  /** Null if the application has no such value or module, or is not built on the SDK. */
  async #query(path: QueryPath, request?: Uint8Array): Promise<Uint8Array | null> {
    const answer = await this.#node.query(path, request);
    if (answer.kind === 'value') return answer.value.length > 0 ? answer.value : null;
    if (answer.kind === 'failed' && !answer.foreign) throw new NodeFailure(answer.message);
    return null;
  }
}
