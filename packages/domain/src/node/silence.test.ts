import { describe, expect, it } from 'vitest';
import { evaluateGate } from '../group/decide-group-upgrade.ts';
import { groupContext, type StartedComponent } from '../group/group-context.ts';
import { decideNext } from '../rollout/decide/decide-next.ts';
import { GroupWorld } from '../testing/group-world.ts';
import { aBudget, aNode, aRow, aSnapshot, ended, type SnapshotParts } from '../testing/snapshot-builder.ts';
import { OFFLINE_AFTER_MS } from './silence.ts';

const HOUR = 3_600_000;
const NOW = 10 * HOUR;
const RECOVERING = NOW - OFFLINE_AFTER_MS + 1;
const RECOVERED = NOW - OFFLINE_AFTER_MS;
const silent = (id: string) => aNode(id, { online: false, lastHeartbeatAt: NOW - HOUR });

function decide(parts: SnapshotParts, silenceCountsFrom: number) {
  const decision = decideNext(aSnapshot({ ...parts, silenceCountsFrom }), NOW);
  const reasons = 'reasons' in decision ? decision.reasons : [decision.reason];
  return { ...decision, codes: reasons.map(({ code }) => code) };
}

const WAITS = { kind: 'wait', codes: ['agent_reconnecting'], until: expect.any(Number) };

it('the gate of a group counts its timeout from the end of an outage', () => {
  const world = new GroupWorld('manual', 2);
  const snapshot = world.snapshot();
  const gateNodes = [{ ...silent('a'), runsTarget: true, leftStopped: false }];
  const component = {
    binaryName: 'execution',
    gateNodes,
    rollout: { statusChangedAt: 0 },
  } as unknown as StartedComponent;
  const gate = (silenceCountsFrom: number) =>
    evaluateGate(groupContext({ ...snapshot, silenceCountsFrom }, NOW), component).kind;
  expect(gate(RECOVERING)).toBe('wait');
  expect(gate(NOW - HOUR)).toBe('fail');
});

describe('a rollout after an outage of the control plane', () => {
  it('waits for an agent that has not reconnected, then hands it to the offline policy', () => {
    const parts = { nodes: [aRow('a')], fleet: [silent('a')] };
    expect(decide(parts, RECOVERING)).toMatchObject(WAITS);
    expect(decide(parts, RECOVERED).kind).toBe('run');
  });

  it('starts the nodes of the batch that are back', () => {
    const parts = { rollout: { batchSize: 2 }, nodes: [aRow('a'), aRow('b')], fleet: [silent('a')] };
    expect(decide(parts, RECOVERING)).toMatchObject({ kind: 'run', nodes: [{ nodeId: 'b' }] });
  });

  it('counts a node that is not back against the budget', () => {
    const nodes = [aRow('a'), aRow('b')];
    const parts = { rollout: { batchSize: 2 }, nodes, fleet: [silent('a')], budgets: [aBudget({ names: ['a'] })] };
    expect(decide(parts, RECOVERING).codes).toEqual(['agent_reconnecting', 'disruption_budget_reached']);
  });

  it('neither starts a node nor pauses while the height of the chain is out of date', () => {
    const parts = { nodes: [aRow('a')], chain: { bestHeight: 7, heightGrewAt: NOW - HOUR, maxBlockIntervalMs: 9_000 } };
    expect(decide(parts, RECOVERING)).toMatchObject(WAITS);
    expect(decide(parts, RECOVERED)).toMatchObject({ kind: 'pause', reason: { code: 'chain_halted' } });
  });

  const afterCanary = {
    rollout: { strategy: 'canary' },
    nodes: [ended('a', 'succeeded', { endedAt: NOW - HOUR }), aRow('b', { batchIndex: 1 })],
  } as const;

  it('gives no verdict on a canary that has not reconnected', () => {
    const parts = { ...afterCanary, fleet: [silent('a')] };
    expect(decide(parts, RECOVERING)).toMatchObject(WAITS);
    expect(decide(parts, RECOVERED)).toMatchObject({ kind: 'pause', reason: { code: 'canary_unhealthy' } });
  });

  it('does not pass a canary on its state from before the outage when its first heartbeat shows a fault', () => {
    expect(decide({ ...afterCanary, fleet: [aNode('a', { reportsFault: true })] }, RECOVERING)).toMatchObject(WAITS);
    expect(decide(afterCanary, RECOVERING).kind).toBe('run');
  });
});
