import { START_GATE_NAMES, type StartGateName } from '../guards/guard-table.ts';
import type { OverridableRule } from '../policy/rule-override.ts';
import type { ReasonCode } from '../reasons/reasons.ts';
import { decideNext } from '../rollout/decide/decide-next.ts';
import type { StartPurpose } from '../rollout/gates/start-gate.ts';
import { heldRules } from '../rollout/gates/start-gates.ts';
import type { RolloutNodeFacts } from '../rollout/snapshot/rollout-snapshot.ts';
import { aControl, aNode, aRow, aSnapshot, ended, type SnapshotParts } from './snapshot-builder.ts';
import { type HoldingFacts, WHAT_HOLDS } from './what-holds.ts';
import { answerOf, ofNode } from './why-case.ts';

/** The time at which every combination is evaluated. */
export const ASKED_AT = Date.parse('2026-01-01T12:00:00Z');

/** The reason codes of node `a` while some gates block it, in reported order. */
export interface CombinationAnswer {
  /** From `decideNext`: the reasons about this node and about all nodes. */
  readonly decided: readonly ReasonCode[];
  /** From the waiting reasons that operators see. */
  readonly reported: readonly ReasonCode[];
  readonly starts: boolean;
}

/** The row of node `a` for this kind of start. A rollback gets an expired offer, so that its batch is in progress. */
function rowFor(purpose: StartPurpose): RolloutNodeFacts {
  if (purpose === 'upgrade') return aRow('a');
  if (purpose === 'retry') return ended('a', 'failed', { requestedAttempt: 2 });
  return ended('a', 'succeeded', { requestedAttempt: 2, attemptDirection: 'rollback', offeredAt: 1 });
}

function merged(purpose: StartPurpose, all: readonly HoldingFacts[]): SnapshotParts {
  const direction = purpose === 'rollback' ? 'rollback' : 'upgrade';
  const rollout = { direction, batchSize: 2, failureThreshold: 1 } as const;
  return {
    rollout: Object.assign({ ...rollout }, ...all.map((one) => one.rollout)),
    nodes: [rowFor(purpose), ...all.flatMap((one) => one.others ?? [])],
    chain: Object.assign({}, ...all.map((one) => one.chain)),
    fleet: [aNode('a', Object.assign({}, ...all.map((one) => one.node)))],
    ...Object.assign({}, ...all.map((one) => one.snapshot)),
  };
}

/** A world in which these gates have what they need to hold node `a`. */
function partsOf(gates: readonly StartGateName[], purpose: StartPurpose): SnapshotParts {
  return merged(
    purpose,
    gates.map((gate) => WHAT_HOLDS[gate].facts(ASKED_AT, purpose)),
  );
}

/** How a gate can be overridden for one rollout; null if it cannot. */
export function waysAround(gate: StartGateName): 'force' | OverridableRule | null {
  if (gate === 'chain_halted') return 'force';
  return heldRules(aSnapshot(partsOf([gate], 'upgrade')), ASKED_AT)[0]?.rule ?? null;
}

/** The overrides or controls that open the gate. Overrides expire at `expiresAt`. */
function setAside(gate: StartGateName, expiresAt: number): Pick<SnapshotParts, 'controls' | 'overrides'> {
  const way = waysAround(gate);
  if (way === 'force') return { controls: [aControl('force', ASKED_AT - 1)] };
  const actors = way === null ? [] : ['ann', 'bob'].slice(0, way.persons);
  const said = { rule: way?.name ?? '', reason: 'an emergency', createdAt: ASKED_AT - 1, expiresAt };
  return { overrides: actors.map((actor) => ({ ...said, actor })) };
}

export interface Combination {
  readonly gates: readonly StartGateName[];
  readonly purpose: StartPurpose;
  /** The gates that are overridden. */
  readonly override?: readonly StartGateName[];
  /** When the overrides expire, in epoch milliseconds. By default they are still valid. */
  readonly expiresAt?: number;
}

/** Evaluates node `a` while the conditions of these gates are met. */
export function answerFor({ gates, purpose, override = [], expiresAt = ASKED_AT + 1 }: Combination): CombinationAnswer {
  const said = override.map((gate) => setAside(gate, expiresAt));
  const parts: SnapshotParts = {
    ...partsOf(gates, purpose),
    controls: said.flatMap(({ controls = [] }) => controls),
    overrides: said.flatMap(({ overrides = [] }) => overrides),
  };
  const decision = decideNext(aSnapshot(parts), ASKED_AT);
  const reasons = 'reasons' in decision ? decision.reasons : [];
  return {
    decided: gateCodes(reasons.filter(({ nodeIds }) => nodeIds === undefined || nodeIds.includes('a'))),
    reported: gateCodes(answerOf(ofNode('a', parts), ASKED_AT)),
    starts: decision.kind === 'run' && decision.nodes.some(({ nodeId }) => nodeId === 'a'),
  };
}

const OF_GATES: readonly ReasonCode[] = START_GATE_NAMES.map((gate) => WHAT_HOLDS[gate].code);

function gateCodes(reasons: readonly { readonly code: ReasonCode }[]): ReasonCode[] {
  return reasons.map(({ code }) => code).filter((code) => OF_GATES.includes(code));
}

/** Every pair of gates, once, in gate order. */
export function everyPair(): [StartGateName, StartGateName][] {
  return START_GATE_NAMES.flatMap((first, at) =>
    START_GATE_NAMES.slice(at + 1).map((second): [StartGateName, StartGateName] => [first, second]),
  );
}

/** Why two gates never hold one node together; null: they may. */
export function neverTogether(first: StartGateName, second: StartGateName): string | null {
  return WHAT_HOLDS[first].neverWith?.[second] ?? WHAT_HOLDS[second].neverWith?.[first] ?? null;
}

/** Whether a gate holds starts of this kind. */
export function holdsOn(gate: StartGateName, purpose: StartPurpose): boolean {
  return WHAT_HOLDS[gate].purposes.includes(purpose);
}
