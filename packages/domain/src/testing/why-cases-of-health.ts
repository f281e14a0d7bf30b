import { messageOf, type Reason, reason } from '../reasons/reasons.ts';
import { aRow, ended, inFlight, type SnapshotParts } from './snapshot-builder.ts';
import { ofNode, ofRollout, type WhyCase } from './why-case.ts';

const validating = inFlight('a', { status: 'validating' });
const checking = (why: Reason) => (): WhyCase => ofNode('a', { nodes: [validating] }, { health: [why] });
const endedAs = (status: 'succeeded' | 'failed', why: Reason) => (): WhyCase =>
  ofNode('a', { nodes: [ended('a', status, { statusReason: why.code })] }, { statusReason: why });

function behindUntil(deadline: number): SnapshotParts {
  return {
    nodes: [ended('a', 'succeeded'), aRow('b', { batchIndex: 1 })],
    catchingUp: [{ nodeId: 'a', batchIndex: 0, deadline }],
  };
}

function troubledSince(regressedAt: number | null): SnapshotParts {
  return {
    nodes: [ended('a', 'succeeded'), aRow('b', { batchIndex: 1 })],
    troubled: [{ nodeId: 'a', why: messageOf(reason('health_regressed')), regressedAt }],
  };
}

/** For tests: what a health check against the node's baseline waits for, and how it ends. */
export const HEALTH_CASES = {
  node_starting: checking(reason('node_starting', { cause: 'connection refused' })),
  stopped_in_check: checking(reason('stopped_in_check')),
  startup_timed_out: checking(reason('startup_timed_out', { timeout: '10 min' })),
  probe_failed: checking(reason('probe_failed', { cause: 'the page answered 401' })),
  profile_missing: checking(reason('profile_missing')),
  health_regressed: checking(reason('health_regressed')),
  container_unhealthy: checking(reason('container_unhealthy')),
  other_component_down: checking(reason('other_component_down', { binary: 'lighthouse' })),
  other_component_unhealthy: checking(reason('other_component_unhealthy', { binary: 'validator' })),
  network_changed: checking(reason('network_changed', { before: 'cosmoshub-4', now: 'test-chain' })),
  height_lost: checking(reason('height_lost', { before: 90_000, now: 12 })),
  keys_changed: checking(reason('keys_changed', { before: '8 keys', now: '0 keys' })),
  keys_added: checking(reason('keys_added', { before: '8 keys', now: '9 keys' })),
  stopped_signing: checking(reason('stopped_signing', { cause: 'it missed the last 10 blocks' })),
  misses_more: checking(reason('misses_more', { missed: '8 of its last 20', unit: 'block' })),
  sentries_away: checking(reason('sentries_away')),
  lost_ground: checking(reason('lost_ground')),
  falls_behind: checking(reason('falls_behind', { lag: 12 })),
  validator_cut_off: checking(reason('validator_cut_off', { validator: 'val-1', cause: 'it gets no new blocks' })),
  validator_lost_peer: checking(reason('validator_lost_peer', { validator: 'val-1', before: 2, peers: 1 })),
  validator_unseen: checking(reason('validator_unseen', { validator: 'val-1' })),
  waiting_for_signature: checking(reason('waiting_for_signature', { cause: 'it is catching up' })),
  upgraded_node_unwell: (): WhyCase => ofRollout(troubledSince(null)),
  upgrade_regressed: (now: number): WhyCase => ofRollout(troubledSince(now - 1_000)),
  waiting_for_block: checking(reason('waiting_for_block', { height: 99 })),
  duplicate_instance: checking(reason('duplicate_instance', { others: 'node-2' })),
  health_check_stalled: (): WhyCase =>
    ofRollout({ nodes: [validating], stalledChecks: [{ nodeId: 'a', why: messageOf(reason('health_regressed')) }] }),
  catching_up: (now: number): WhyCase => ofRollout(behindUntil(now + 3_599_000)),
  out_of_rotation: (now: number): WhyCase =>
    ofRollout({
      nodes: [ended('a', 'succeeded'), aRow('b', { batchIndex: 1 })],
      awaitedInRotation: new Map([['b', { nodeId: 'a', why: 'syncing', since: now }]]),
    }),
  catch_up_timed_out: (now: number): WhyCase => ofRollout(behindUntil(now - 1_000)),
  passed_syncing: endedAs('succeeded', reason('passed_syncing')),
  passed_no_worse: endedAs('succeeded', reason('passed_no_worse', { what: 'healthy_expression is false' })),
  passed_degraded: endedAs('succeeded', reason('passed_degraded')),
  passed_on_halted_chain: endedAs('succeeded', reason('passed_on_halted_chain', { height: 99 })),
  passed_by_operator: endedAs('succeeded', reason('passed_by_operator', { actor: 'ann' })),
  health_check_abandoned: endedAs('failed', reason('health_check_abandoned')),
};
