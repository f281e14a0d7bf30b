import type { StartGateName } from '../guards/guard-table.ts';
import type { ChainFacts } from '../health/chain-height.ts';
import type { ReasonCode } from '../reasons/reasons.ts';
import type { StartPurpose } from '../rollout/gates/start-gate.ts';
import type { FleetNodeFacts, RolloutFacts, RolloutNodeFacts } from '../rollout/snapshot/rollout-snapshot.ts';
import { isoTime } from '../time/iso-time.ts';
import { WEEKDAYS } from '../time/weekly-window.ts';
import { aBudget, aRelease, aRow, type SnapshotParts } from './snapshot-builder.ts';

const SECOND = 1_000;
const HOUR = 3_600 * SECOND;

/** What makes a gate block node `a`. Several are merged into one snapshot, so no two may set the same field. */
export interface HoldingFacts {
  readonly rollout?: Partial<RolloutFacts>;
  /** Of node `a`. */
  readonly node?: Partial<FleetNodeFacts>;
  readonly chain?: Partial<ChainFacts>;
  /** Rows beside `a`, none of which would start. */
  readonly others?: readonly RolloutNodeFacts[];
  readonly snapshot?: Pick<
    SnapshotParts,
    'windows' | 'freezes' | 'budgets' | 'quorum' | 'trust' | 'catchingUp' | 'troubled' | 'awaitedInRotation'
  >;
}

/** For tests and the page of rule combinations: how to make a gate block a node. */
export interface WhatHolds {
  /** The condition, for the docs. It completes "holds while". */
  readonly when: string;
  readonly code: ReasonCode;
  /** The starts that it holds; the others pass. */
  readonly purposes: readonly StartPurpose[];
  readonly facts: (now: number, purpose: StartPurpose) => HoldingFacts;
  /** Gates that can't hold the same node at the same time, and why not. */
  readonly neverWith?: Readonly<Partial<Record<StartGateName, string>>>;
}

const ALL: readonly StartPurpose[] = ['upgrade', 'retry', 'rollback'];
const FORWARD: readonly StartPurpose[] = ['upgrade', 'retry'];
const FIRST: readonly StartPurpose[] = ['upgrade'];
const TAKES_NOTHING_AWAY = 'a node that is down is already counted, so upgrading it costs nothing';

/** A row that is about to start, so that it counts as in progress. */
function offered(now: number, purpose: StartPurpose): RolloutNodeFacts {
  const offer = { offeredAt: now - SECOND };
  if (purpose !== 'rollback') return aRow('z', offer);
  const back = { status: 'succeeded', attemptCount: 1, requestedAttempt: 2, attemptDirection: 'rollback' } as const;
  return aRow('z', { ...offer, ...back });
}

/** Every start gate. The compiler requires an entry for each new gate, which adds all of its pairs to the tests. */
export const WHAT_HOLDS: Readonly<Record<StartGateName, WhatHolds>> = {
  chain_yielded: {
    when: 'the rollout has yielded its chain to a patch or a replacement',
    code: 'chain_yielded',
    purposes: ALL,
    facts: () => ({ rollout: { yielded: true } }),
  },
  chain_halted: {
    when: 'the chain has halted',
    code: 'chain_halted',
    purposes: FIRST,
    facts: (now) => ({ chain: { bestHeight: 7, heightGrewAt: now - HOUR, maxBlockIntervalMs: 60 * SECOND } }),
  },
  catching_up: {
    when: 'a node of an earlier batch was synced before its upgrade and has not caught up yet',
    code: 'catching_up',
    purposes: FIRST,
    facts: (now) => ({ snapshot: { catchingUp: [{ nodeId: 'y', batchIndex: -1, deadline: now + HOUR }] } }),
  },
  upgraded_nodes: {
    when: 'a node that the rollout has upgraded is in trouble',
    code: 'upgraded_node_unwell',
    purposes: FIRST,
    facts: () => ({ snapshot: { troubled: [{ nodeId: 'y', why: 'It has fallen behind.', regressedAt: null }] } }),
  },
  trust: {
    when: "the release breaks the chain's trust rules, and no node has started",
    code: 'release_too_young',
    purposes: FIRST,
    facts: (now) => ({ snapshot: { trust: aRelease({ minimumAgeMs: 72 * HOUR }, { releasedAt: now - HOUR }) } }),
  },
  freeze: {
    when: 'a freeze covers the node',
    code: 'frozen',
    purposes: FORWARD,
    facts: (now) => {
      const times = { from: isoTime(now - HOUR), to: isoTime(now + HOUR) };
      return { snapshot: { freezes: [{ name: 'payout', spec: { scope: {}, ...times, reason: 'the payout' } }] } };
    },
  },
  maintenance_window: {
    when: 'a window that covers the node is closed',
    code: 'outside_window',
    purposes: FORWARD,
    facts: (now) => {
      const clock = (at: number) => isoTime(at).slice(11, 16);
      const weekly = [{ days: WEEKDAYS, from: clock(now + HOUR), to: clock(now + 2 * HOUR) }];
      return { snapshot: { windows: [{ name: 'nights', spec: { scope: {}, time_zone: 'UTC', weekly } }] } };
    },
  },
  scheduled_start: {
    when: "the rollout's start time is in the future",
    code: 'waiting_for_start_time',
    purposes: FIRST,
    facts: (now) => ({ rollout: { startAt: now + HOUR } }),
  },
  scheduled_height: {
    when: "the chain is below the rollout's height",
    code: 'waiting_for_height',
    purposes: FIRST,
    facts: () => ({ rollout: { startAtHeight: 500 }, chain: { bestHeight: 7 } }),
  },
  fork_ahead: {
    when: 'the release belongs to a fork that the node has not come to',
    code: 'release_before_fork',
    purposes: FORWARD,
    facts: () => ({ node: { awaitedFork: { plan: 'v2', height: 900, scheduled: false } } }),
  },
  staging_ahead: {
    when: 'a reachable node has not reported whether it is staged',
    code: 'staging_nodes',
    purposes: FIRST,
    facts: () => ({ rollout: { stage: true }, others: [aRow('y', { batchIndex: 1 })] }),
  },
  activation_on_host: {
    when: 'the agents swap on their own at the height',
    code: 'armed_for_height',
    purposes: FIRST,
    facts: () => ({ rollout: { activation: 'height' } }),
  },
  node_quarantined: {
    when: 'two hosts claim to be the node',
    code: 'node_quarantined',
    purposes: ALL,
    facts: () => ({ node: { quarantined: true } }),
  },
  node_held: {
    when: 'an operator holds the node',
    code: 'node_held',
    purposes: ALL,
    facts: (now) => ({ node: { hold: { actor: 'ann', reason: 'its disk is being moved', until: now + HOUR } } }),
  },
  node_busy: {
    when: 'another rollout is changing the node',
    code: 'node_busy',
    purposes: ALL,
    facts: () => ({ node: { busyWithRolloutId: 'r0' } }),
    neverWith: { disruption_budget: TAKES_NOTHING_AWAY, quorum_guard: TAKES_NOTHING_AWAY },
  },
  agent_offline: {
    when: "the node's agent is offline and the rollout waits for such nodes",
    code: 'agent_offline',
    purposes: ALL,
    facts: (now) => ({ rollout: { offlinePolicy: 'wait' }, node: { online: false, lastHeartbeatAt: now - HOUR } }),
    neverWith: {
      on_duty: 'the duties of an offline node are out of date',
      disruption_budget: TAKES_NOTHING_AWAY,
      quorum_guard: TAKES_NOTHING_AWAY,
    },
  },
  on_duty: {
    when: 'the node is on duty, or its duty is unknown',
    code: 'on_duty',
    purposes: FORWARD,
    facts: () => ({ node: { duties: [{ name: 'proposer', free: false, waitSeconds: 90, missing: [] }] } }),
  },
  out_of_rotation: {
    when: 'the node has traffic, and another of its type is not back from its drain',
    code: 'out_of_rotation',
    purposes: ALL,
    facts: (now) => ({
      snapshot: { awaitedInRotation: new Map([['a', { nodeId: 'y', why: 'syncing', since: now }]]) },
    }),
  },
  disruption_budget: {
    when: 'one more unavailable node would exceed a disruption budget',
    code: 'disruption_budget_reached',
    purposes: ALL,
    facts: () => ({ snapshot: { budgets: [aBudget({ name: 'racks', names: ['b'] })] } }),
  },
  quorum_guard: {
    when: "the chain's offline voting power would reach its limit, or some voting power is unknown",
    code: 'quorum_at_risk',
    purposes: ALL,
    facts: () => ({
      node: { votingPower: 10n },
      // the rows beside it do not vote
      snapshot: { quorum: { down: 10n, names: ['b'], nodeTypes: [] } },
    }),
  },
  max_in_flight: {
    when: 'the rollout has reached max_in_flight',
    code: 'max_in_flight_reached',
    purposes: ALL,
    facts: (now, purpose) => ({ rollout: { maxInFlight: 1 }, others: [offered(now, purpose)] }),
  },
};
