import type { AttemptFacts } from '../explain/explain-attempt.ts';
import { explainGroup } from '../explain/explain-group.ts';
import { explainIdleNode, type IdleNodeFacts } from '../explain/explain-idle-node.ts';
import { explainNode } from '../explain/explain-node.ts';
import { explainRollout } from '../explain/explain-rollout.ts';
import type { GroupSnapshot } from '../group/group-snapshot.ts';
import type { Reason } from '../reasons/reasons.ts';
import type { RolloutSnapshot } from '../rollout/snapshot/rollout-snapshot.ts';
import { aSnapshot, type SnapshotParts } from './snapshot-builder.ts';

/** For tests: a rollout, and whether the case is about the rollout itself or one of its nodes. */
export interface RolloutWhyCase {
  readonly kind: 'rollout';
  readonly snapshot: RolloutSnapshot;
  /** The stored reason of the rollout's status. */
  readonly reported: Reason | null;
  /** The node that the case is about; null for the rollout. */
  readonly node: string | null;
  readonly attempt: AttemptFacts;
  /** How long earlier runs took for a step, in milliseconds. */
  readonly earlier: Readonly<Record<string, number>>;
}

/** For tests: a node that is in no rollout. */
export interface IdleWhyCase {
  readonly kind: 'idle';
  readonly node: IdleNodeFacts;
}

/** For tests: a group. */
export interface GroupWhyCase {
  readonly kind: 'group';
  readonly snapshot: GroupSnapshot;
}

export type WhyCase = RolloutWhyCase | IdleWhyCase | GroupWhyCase;

/** A case about a rollout. */
export function ofRollout(parts: SnapshotParts, reported: Reason | null = null): RolloutWhyCase {
  const attempt = { nodeId: '', command: null, health: [], statusReason: null };
  const statusReason = reported === null ? {} : { statusReason: reported.code };
  const snapshot = aSnapshot({ ...parts, rollout: { ...statusReason, ...parts.rollout } });
  return { kind: 'rollout', snapshot, reported, node: null, attempt, earlier: {} };
}

/** A case about a node of a rollout. */
export function ofNode(
  node: string,
  parts: SnapshotParts,
  attempt: Partial<AttemptFacts> = {},
  earlier: RolloutWhyCase['earlier'] = {},
): RolloutWhyCase {
  const whole = ofRollout(parts);
  return { ...whole, node, attempt: { ...whole.attempt, nodeId: node, ...attempt }, earlier };
}

/** The reasons that the domain gives for a case. Nodes appear by id. */
export function answerOf(it: WhyCase, now: number): readonly Reason[] {
  if (it.kind === 'idle') return explainIdleNode(it.node, now);
  if (it.kind === 'group') return explainGroup(it.snapshot, now);
  const { snapshot, reported, node, attempt, earlier } = it;
  if (node === null) return explainRollout(snapshot, reported, now).reasons;
  const row = snapshot.nodes.find(({ nodeId }) => nodeId === node);
  if (row === undefined) throw new Error(`the case has no node ${node}`);
  const agent = snapshot.fleet.get(node);
  const usual = (action: string) => earlier[action] ?? null;
  return explainNode(row, { attempt, agent, usual }, () => explainRollout(snapshot, reported, now));
}
