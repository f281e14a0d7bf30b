import { type JsonAnswer, JsonServer } from '@hoodcloud/testkit/json-server';
import { expect, it, onTestFinished } from 'vitest';
import { ComponentProbes } from '../../probes/component-probes.ts';
import { blockWait } from './block-wait.ts';

const ADDRESSES = [...'ABCD'].map((digit) => digit.repeat(40));
const [OWN = ''] = ADDRESSES;

interface Node {
  readonly power?: string;
  readonly catchingUp?: boolean;
  readonly hasHalted?: boolean;
  readonly refusesDump?: boolean;
  readonly votes?: (block: number) => boolean;
}

/**
 * Runs the wait against the first of four validators, which proposes every fourth block. The chain is at block 9, and
 * makes one more whenever the wait reports.
 * @returns the last block when the wait ended
 */
async function stopsAfter({ power = '10', catchingUp = false, votes = () => true, ...node }: Node): Promise<number> {
  let latest = 9;
  const status = () => ({
    node_info: { network: 'test-1' },
    sync_info: {
      latest_block_height: `${latest}`,
      latest_block_time: new Date(latest * 5_000).toISOString(),
      catching_up: catchingUp,
    },
    validator_info: { address: OWN, voting_power: power },
  });
  const dump = () => {
    const turn = (latest + 1) % 4;
    const validators = ADDRESSES.map((address, index) => ({
      address,
      voting_power: index === 0 ? power : '10',
      proposer_priority: `${10 * (turn + 1) - (index <= turn ? 40 : 0)}`,
    }));
    const round_state = {
      height: `${latest + 1}`,
      round: 0,
      step: votes(latest) ? 1 : 3,
      start_time: new Date(Date.now() + (node.hasHalted ? -60_000 : 60_000)).toISOString(),
      validators: { validators, proposer: validators[turn] },
      last_commit: { votes: [votes(latest) ? `Vote{0:${OWN.slice(0, 12)} ${latest}/00/Precommit}` : 'nil-Vote'] },
    };
    return { round_state };
  };
  const server = await JsonServer.listen(({ body }): JsonAnswer => {
    if ((body as { method: string }).method === 'status') return [200, { result: status() }];
    return node.refusesDump ? [403, 'Forbidden'] : [200, { result: dump() }];
  });
  onTestFinished(() => server.close());
  const probes = new ComponentProbes({ endpoints: { rpc: { url: server.url } } });
  const wait = blockWait({ component: { probes }, siblings: [], probes: [] });
  await wait?.({ signal: new AbortController().signal, leftMs: () => 60_000, report: () => latest++ });
  return latest;
}

it.each<[string, Node, number]>([
  ['a validator after the block that it proposes', {}, 12],
  ['a validator that misses one block after its proposal too', { votes: (block) => block !== 10 }, 12],
  ['a validator behind a strict proxy after the next block', { refusesDump: true }, 10],
  ['a validator that has just stopped signing after one block', { votes: () => false }, 10],
  ['a full node at once', { power: '0' }, 9],
  ['a validator that catches up at once', { catchingUp: true }, 9],
  ['a validator with a third of the power at once', { power: '15' }, 9],
  ['a validator of a halted chain at once', { hasHalted: true }, 9],
])('stops %s', async (_, node, block) => {
  expect(await stopsAfter(node)).toBe(block);
});
