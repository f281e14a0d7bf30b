import { createHash } from 'node:crypto';
import { JsonServer } from '@hoodcloud/testkit/json-server';
import { encode } from './sdk-rpc-server.ts';

interface Call {
  readonly id: number;
  readonly method: string;
  readonly params: Readonly<Record<string, string>>;
}

const TIME = '2026-01-02T03:04:05.678901234Z';
const digest = (text: string): Buffer => createHash('sha512').update(text).digest();
export const addressOf = (name: string): string => digest(name).toString('hex', 0, 20).toUpperCase();
const OTHERS = Array.from({ length: 179 }, (_, index) => addressOf(`other ${index}`));
const OPERATOR = addressOf('operator');
const SIGNATURES = [...OTHERS, OPERATOR].map((address) => digest(address).toString('base64'));
const ABSENT = { block_id_flag: 1, validator_address: '', timestamp: '0001-01-01T00:00:00Z', signature: null };

/** The RPC port of the last of 180 validators, a size that the test chain cannot reach. The first never signs. */
export class ValidatorRpcServer {
  readonly validator: string;
  /** The key that the node runs with. */
  address: string;
  /** What the validator does at each height from 1 on. The last two are the newest block and the one in progress. */
  marks = 'SS';
  earliest = 1;
  catchingUp = false;
  maxBatch = 10;
  slashing = { window: 100, minimum: '500000000000000000', missed: 0, jailed: false, tombstoned: false };
  /** Replaces the application's answer to every query. */
  queryResponse: object | null = null;
  readonly methods: string[] = [];

  constructor(name = 'validator') {
    this.validator = addressOf(name);
    this.address = this.validator;
  }

  get height(): number {
    return this.marks.length - 1;
  }

  listen(address?: string): Promise<JsonServer> {
    return JsonServer.listen(({ body }) => {
      const calls = [body].flat() as Call[];
      if (calls.length > this.maxBatch) return [400, { error: { code: -32600, message: 'Invalid Request' } }];
      const answers = calls.map((call) => {
        this.methods.push(call.method);
        const result = this.#resultOf(call);
        const error = { code: -32603, message: 'Internal error' };
        return { jsonrpc: '2.0', id: call.id, ...(result ? { result } : { error }) };
      });
      return [200, answers.length === 1 ? answers[0] : answers];
    }, address);
  }

  #resultOf({ method, params }: Call): object | null {
    const height = Number(params.height ?? this.height);
    if (height < this.earliest || height > this.height) return null;
    switch (method) {
      case 'status':
        return this.#status();
      case 'commit':
        return this.#commit(height);
      case 'validators': {
        const [all, size] = [this.#setAt(height), Math.min(Number(params.per_page ?? 30), 100)];
        const page = all.slice((Number(params.page ?? 1) - 1) * size).slice(0, size);
        return page.length === 0
          ? null
          : { validators: page.map((address) => ({ address, voting_power: '10' })), total: `${all.length}` };
      }
      case 'abci_query': {
        const value = Buffer.from(this.#valueOf(params) ?? []).toString('base64') || null;
        return { response: this.queryResponse ?? { code: 0, value, height: `${height}` } };
      }
      case 'abci_info':
        return { response: { last_block_height: `${height}` } };
      case 'net_info':
        return { n_peers: '10' };
      default:
        return null;
    }
  }

  #setAt(height: number): string[] {
    return this.marks[height - 1] === '-' ? OTHERS : [...OTHERS, this.validator];
  }

  #status(): object {
    const { address, height } = this;
    return {
      node_info: { network: 'test-1' },
      sync_info: {
        latest_block_height: `${height}`,
        latest_block_time: TIME,
        earliest_block_height: `${this.earliest}`,
        catching_up: this.catchingUp,
      },
      validator_info: { address, voting_power: this.#setAt(height + 1).includes(address) ? '10' : '0' },
    };
  }

  #commit(height: number): object {
    const [set, canonical] = [this.#setAt(height), height < this.height];
    const own = canonical ? this.marks[height - 1] : 'M';
    const signatures = set.map((validator_address, index) => {
      const mark = validator_address === this.validator ? own : 'S';
      if (index === 0 || mark === 'M') return ABSENT;
      return { block_id_flag: mark === 'N' ? 3 : 2, validator_address, timestamp: TIME, signature: SIGNATURES[index] };
    });
    const header = { validators_hash: `${set.length}`, proposer_address: own === 'P' ? this.validator : set[1] };
    return { signed_header: { header, commit: { height: `${height}`, signatures } }, canonical };
  }

  #valueOf({ path, data = '' }: Call['params']): Uint8Array | undefined {
    const { window, minimum, missed, jailed, tombstoned } = this.slashing;
    return {
      '/cosmos.slashing.v1beta1.Query/Params ': encode({ 1: encode({ 1: window, 2: minimum }) }),
      [`/store/slashing/key 0114${this.validator}`]: encode({ 1: 'anyvalcons1', 5: +tombstoned, 6: missed }),
      [`/store/staking/key 2214${this.validator}`]: Buffer.from(OPERATOR, 'hex'),
      [`/store/staking/key 2114${OPERATOR}`]: encode({ 1: 'anyvaloper1', 3: +jailed }),
    }[`${path} ${data.toUpperCase()}`];
  }
}
