import { type EffectiveControls, effectiveControls } from '../../state/effective-controls.ts';
import { isInFlight } from '../../state/node-upgrade-status.ts';
import { isOffered } from './rollout-rows.ts';
import type { RolloutNodeFacts, RolloutSnapshot } from './rollout-snapshot.ts';

/** A snapshot plus the derived values that every rule needs, computed once per decision. */
export interface DecisionContext {
  readonly snapshot: RolloutSnapshot;
  /** Epoch milliseconds. */
  readonly now: number;
  readonly controls: EffectiveControls;
  readonly inFlight: readonly RolloutNodeFacts[];
  /** Rows with an outstanding offer. */
  readonly offered: readonly RolloutNodeFacts[];
}

export function decisionContext(snapshot: RolloutSnapshot, now: number): DecisionContext {
  return {
    snapshot,
    now,
    controls: effectiveControls(snapshot.controls),
    inFlight: snapshot.nodes.filter((row) => isInFlight(row.status)),
    offered: snapshot.nodes.filter((row) => isOffered(row, now)),
  };
}

/** Whether a person or the rollout's own settings override the threshold and the chain gate. */
export function isForced({ snapshot, controls }: Pick<DecisionContext, 'snapshot' | 'controls'>): boolean {
  return snapshot.rollout.forceContinue || controls.force !== null;
}
