import { type ControlVerdict, LEGAL, refuse } from '../rollout/decide/control-verdict.ts';
import { GROUP_CONTROL_LEGAL_IN, type RolloutGroupControlKind } from '../state/rollout-group-control.ts';
import { type GroupContext, groupContext } from './group-context.ts';
import type { GroupSnapshot } from './group-snapshot.ts';

/** The component that a skip without an index refers to: the group's current one; null when none is left. */
export function skippableComponent(snapshot: GroupSnapshot): number | null {
  const { active, controls } = groupContext(snapshot, 0);
  if (active) return controls.skips.has(active.index) ? null : active.index;
  const { components } = snapshot;
  const open = components.find(({ index, rollout }) => rollout?.status !== 'completed' && !controls.skips.has(index));
  if (open === undefined) return null;
  // Until a component starts, the group is at the health gate of the previous one.
  const before = components.filter(({ index, rollout }) => index < open.index && rollout !== null).at(-1);
  const atItsGate = open.rollout === null && before !== undefined && !controls.skips.has(before.index);
  return atItsGate ? before.index : open.index;
}

type Details = (context: GroupContext, componentIndex: number | null) => ControlVerdict;
const always: Details = () => LEGAL;

const resume: Details = ({ snapshot: { group }, controls, active }) => {
  const pausing = controls.pause !== null || (active?.rollout.pauseRequestedAt ?? null) !== null;
  if (group.status !== 'paused' && !pausing) {
    return refuse('not_paused', 'The group is running and no pause is pending: there is nothing to resume.');
  }
  if (active === null && controls.pause === null && group.statusReason?.code === 'component_failed') {
    const binary = group.statusReason.params.binary;
    return refuse('component_ended', `${binary} has finished and cannot be resumed: skip it, roll back or cancel.`);
  }
  return LEGAL;
};

const rollback: Details = ({ snapshot: { group, components }, active }) => {
  if (group.direction === 'rollback' && (group.status === 'running' || group.status === 'paused')) {
    return refuse('rollback_under_way', 'The group is already being rolled back.');
  }
  const back = components.filter(({ rollout }) => (rollout?.succeededNodes ?? 0) > 0);
  if (back.length === 0 && active === null) return refuse('nothing_to_roll_back', 'No component has upgraded a node.');
  const newer = back.find(({ rollout }) => rollout?.newerRolloutId)?.rollout?.newerRolloutId;
  if (!newer) return LEGAL;
  return refuse('newer_rollout', `Rollout ${newer} has since changed nodes of this group: roll that one back.`);
};

const skip: Details = ({ snapshot, controls }, componentIndex) => {
  if (snapshot.group.hostByHost) {
    return refuse(
      'host_by_host',
      'The group goes host by host, so no component can be left out: skip a node, roll back or cancel.',
    );
  }
  if (snapshot.group.direction === 'rollback') {
    return refuse(
      'rollback_under_way',
      'The group is being rolled back: components cannot be skipped during a rollback.',
    );
  }
  const here = skippableComponent(snapshot);
  const index = componentIndex ?? here;
  const component = snapshot.components.find((one) => one.index === index);
  if (index === null) return refuse('nothing_to_skip', 'No component is left to skip.');
  if (!component) return refuse('component_not_in_group', `The group has no component ${index}.`);
  if (controls.skips.has(index)) return refuse('component_skipped', `${component.binaryName} is already skipped.`);
  if (here === null || index < here) {
    return refuse(
      'component_ended',
      `${component.binaryName} has finished: only the current component or a later one can be skipped.`,
    );
  }
  return LEGAL;
};

const stage: Details = ({ snapshot, controls }) => {
  if (!snapshot.group.stage) {
    return refuse('group_not_staged', 'The group was created without stage: cancel it and create it with stage.');
  }
  return controls.stage === null ? LEGAL : refuse('already_staged', 'The group is already being staged.');
};

const DETAILS: Readonly<Record<RolloutGroupControlKind, Details>> = {
  start: always,
  pause: always,
  resume,
  cancel: always,
  rollback,
  skip,
  stage,
};

/**
 * Whether the group control is allowed now. A refusal has a stable code and a message for the operator (409). The
 * group's status is checked first (`GROUP_CONTROL_LEGAL_IN`), then its components.
 * @param componentIndex the component that a `skip` names; null for the current one
 */
export function groupControlVerdict(
  kind: RolloutGroupControlKind,
  snapshot: GroupSnapshot,
  componentIndex: number | null = null,
): ControlVerdict {
  const context = groupContext(snapshot, 0);
  const legalIn = GROUP_CONTROL_LEGAL_IN[kind];
  const { status } = snapshot.group;
  if (!legalIn.includes(status)) {
    return refuse(
      'control_not_legal',
      `${kind} is allowed only for ${legalIn.join(', ')} groups; this one is ${status}.`,
    );
  }
  const canceling =
    context.controls.cancel !== null && (status === 'pending' || status === 'running' || status === 'paused');
  if (canceling && kind !== 'cancel' && kind !== 'rollback') {
    return refuse('canceling', 'The group is being canceled; a cancel cannot be undone.');
  }
  return DETAILS[kind](context, componentIndex);
}
