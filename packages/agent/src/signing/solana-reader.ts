import { ProbeFailure } from '../probes/http-exchange.ts';
import { numberAt, textAt, valueAt } from '../probes/json-request.ts';
import { nodeProbedBy, withNetwork } from './network-reader.ts';
import type { SigningReader, SigningSource } from './signing-reader.ts';
import { VoteChecks, type VoteReading } from './vote-checks.ts';

/** The error of `getHealth` for a node that is behind. */
const NODE_UNHEALTHY = -32005;
const CONFIRMED = { commitment: 'confirmed' };

interface VoteAccount {
  readonly address: string;
  readonly lastVote: number;
}

/** Follows the last vote of the staked vote account that names the node's identity. */
export function solanaReader(source: SigningSource, now: () => number = Date.now): SigningReader | null {
  const ask = nodeProbedBy(source, ['getSlot', 'getHealth']);
  if (ask === null) return null;
  /** Spares the node from listing all accounts of the cluster. */
  let votePubkey: string | undefined;
  const read = async (): Promise<VoteReading> => {
    const identity = await ask({ name: 'getIdentity' }, (body) => textAt(body, 'result.identity'));
    const keys = { identity, count: 1 };
    const health = { name: 'getHealth', acceptedErrorCodes: [NODE_UNHEALTHY] };
    if ((await ask(health, (body) => valueAt(body, 'result'))) !== 'ok') return { keys };
    const find = (filter: object): Promise<VoteAccount | null> =>
      ask({ name: 'getVoteAccounts', params: [{ ...CONFIRMED, ...filter }] }, (body) => accountOf(identity, body));
    const account = (votePubkey === undefined ? null : await find({ votePubkey })) ?? (await find({}));
    votePubkey = account?.address;
    const chain = await ask({ name: 'getSlot', params: [CONFIRMED] }, (body) => numberAt(body, 'result'));
    return account === null
      ? { keys, standing: 'inactive', localKeys: [], counters: { chain, votes: null } }
      : { keys, standing: 'active', localKeys: [identity], counters: { chain, votes: account.lastVote } };
  };
  return withNetwork(source, new VoteChecks(read, now));
}

/** An identity may have an earlier account too, so the one that voted last counts. */
function accountOf(identity: string, body: unknown): VoteAccount | null {
  const lists = [valueAt(body, 'result.current'), valueAt(body, 'result.delinquent')];
  if (!lists.every(Array.isArray)) throw new ProbeFailure('answered without lists of vote accounts');
  const [account = null] = lists
    .flat()
    .filter((one) => valueAt(one, 'nodePubkey') === identity && numberAt(one, 'activatedStake') > 0)
    .map((one) => ({ address: textAt(one, 'votePubkey'), lastVote: numberAt(one, 'lastVote') }))
    .sort((one, other) => other.lastVote - one.lastVote);
  return account;
}
