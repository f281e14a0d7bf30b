import { nodesText } from '@hoodcloud/contracts/http/plan-text';
import type { RolloutDetail } from '@hoodcloud/contracts/http/rollout-views';
import type { RolloutControlKind } from '@hoodcloud/domain/state/rollout-control';

/** The button label and confirmation text of an action. */
export interface ControlWords {
  /** Last part of the endpoint's path. */
  readonly endpoint: string;
  readonly button: string;
  /** What happens on confirmation, with the rollout's current numbers. */
  readonly consequence: (rollout: RolloutDetail) => string;
  /** The action changes what runs on hosts or cannot be undone. */
  readonly grave?: boolean;
}

/** The approve action before the first node, on chains that require a second approver (trust.approvals). */
const START_APPROVAL: ControlWords = {
  endpoint: 'approve',
  button: 'Approve the start',
  consequence: ({ binary_name, target_version, chain_profile_id, created_by }) =>
    `You are the second approver after ${created_by}. Nodes of ${chain_profile_id} will be upgraded to ${binary_name} ${target_version}.`,
  grave: true,
};

/** A retry of a node whose staging has failed. */
export const STAGE_AGAIN: ControlWords = {
  endpoint: 'retry',
  button: 'Stage again',
  consequence: () => 'The node downloads and verifies the release again. It is upgraded when its turn comes.',
};

/** The texts of an action in the rollout's current state. */
export function wordsOf(kind: RolloutControlKind, rollout: RolloutDetail): ControlWords {
  if (kind === 'approve_canary' && rollout.why.some(({ code }) => code === 'start_approval_needed'))
    return START_APPROVAL;
  if (rollout.direction === 'rollback') return { ...CONTROL_WORDS[kind], ...ROLLBACK_WORDS[kind] };
  const hasNodesToSwap = rollout.status === 'pending' || rollout.pending_nodes > 0;
  const isArmedFork = rollout.fork !== null && rollout.activation !== 'rollout' && hasNodesToSwap;
  // After a failure, resuming spreads the release, so it must not look like the usual next step.
  const isRisky = kind === 'resume' && rollout.status_reason?.code !== 'paused_by_operator';
  return { ...CONTROL_WORDS[kind], ...(isRisky && { grave: true }), ...(isArmedFork && ARMED_FORK_WORDS[kind]) };
}

const ROLLBACK_WORDS: Partial<Record<RolloutControlKind, Partial<ControlWords>>> = {
  resume: {
    consequence: ({ succeeded_nodes }) =>
      `The rollback continues with ${nodesText(succeeded_nodes)}, and pauses again at the next failure.`,
    grave: true,
  },
  force: { consequence: () => 'The rollback continues on every node regardless of failures. This cannot be undone.' },
};

const atHeight = ({ start_at_height: height }: RolloutDetail) => `at height ${height?.toLocaleString('en')}`;

/** Where agents swap by themselves, stopping the rollout is not the safe choice that it is otherwise. */
const ARMED_FORK_WORDS: Partial<Record<RolloutControlKind, Partial<ControlWords>>> = {
  start: {
    consequence: (rollout) =>
      `Nodes of ${rollout.chain_profile_id} download ${rollout.binary_name} ${rollout.target_version} now, and swap to it by themselves ${atHeight(rollout)}.`,
  },
  pause: {
    button: 'Pause and disarm',
    consequence: (rollout) =>
      `A pause disarms the nodes. ${nodesText(rollout.pending_nodes)} will stop ${atHeight(rollout)} on the old binary, and stay there until you resume.`,
    grave: true,
  },
  resume: {
    button: 'Resume and arm',
    consequence: (rollout) =>
      `${nodesText(rollout.pending_nodes)} will be armed again to swap ${atHeight(rollout)}. Earlier failures (${rollout.counted_failures}) no longer count.`,
  },
  cancel: {
    consequence: (rollout) =>
      `The rollout stops permanently and disarms its nodes. If the fork takes place, ${nodesText(rollout.pending_nodes)} will stop ${atHeight(rollout)} on the old binary.`,
  },
};

/** The texts of each action. */
export const CONTROL_WORDS: Readonly<Record<RolloutControlKind, ControlWords>> = {
  start: {
    endpoint: 'start',
    button: 'Start',
    consequence: ({ binary_name, target_version, chain_profile_id, downgrades = [] }) =>
      [
        ...downgrades.map(({ message }) => message),
        `Nodes of ${chain_profile_id} will be upgraded to ${binary_name} ${target_version}, batch by batch.`,
      ].join(' '),
    grave: true,
  },
  pause: {
    endpoint: 'pause',
    button: 'Pause',
    consequence: ({ in_flight_nodes, pending_nodes }) =>
      `No more nodes will start. ${nodesText(in_flight_nodes)} in progress will finish; ${nodesText(pending_nodes)} will wait until you resume.`,
  },
  resume: {
    endpoint: 'resume',
    button: 'Resume',
    consequence: ({ pending_nodes, counted_failures }) =>
      `The rollout continues with ${nodesText(pending_nodes)} pending. Earlier failures (${counted_failures}) no longer count; only new ones can pause it again.`,
  },
  approve_canary: {
    endpoint: 'approve',
    button: 'Approve canaries',
    consequence: ({ pending_nodes }) =>
      `The migration is breaking. ${nodesText(pending_nodes)} after the canaries will be upgraded, and their state may not be readable by the old version any more.`,
    grave: true,
  },
  force: {
    endpoint: 'force',
    button: 'Force',
    consequence: ({ counted_failures, attempted_nodes }) =>
      `The rollout will ignore the failure threshold and a halted chain, and continue regardless of failures (${counted_failures} of ${attempted_nodes} so far). This cannot be undone.`,
    grave: true,
  },
  cancel: {
    endpoint: 'cancel',
    button: 'Cancel rollout',
    consequence: ({ in_flight_nodes, succeeded_nodes, pending_nodes }) =>
      `The rollout stops permanently. ${nodesText(in_flight_nodes)} in progress will finish, ${nodesText(succeeded_nodes)} will keep the new version and ${nodesText(pending_nodes)} the old one.`,
    grave: true,
  },
  rollback: {
    endpoint: 'rollback',
    button: 'Roll back',
    consequence: ({ succeeded_nodes, in_flight_nodes }) =>
      `${nodesText(succeeded_nodes)} will be restarted on the previous version. ${nodesText(in_flight_nodes)} in progress will finish first.`,
    grave: true,
  },
  retry: {
    endpoint: 'retry',
    button: 'Retry',
    consequence: () => 'The node will be stopped and upgraded as soon as nothing blocks its start.',
    grave: true,
  },
  skip: {
    endpoint: 'skip',
    button: 'Skip',
    consequence: () =>
      'The rollout continues without this node. If an offline host has already started its upgrade, that attempt finishes when its agent reconnects.',
  },
};
