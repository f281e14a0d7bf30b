/** OpenAPI text of the rollout controls, keyed by the last path segment. */
export const CONTROL_DESCRIPTIONS = {
  start: {
    summary: 'Start a rollout',
    description:
      'Starts a pending rollout. Rejected with `no_eligible_targets` if no node can be upgraded. Nodes ' +
      'still wait for the start time or height, policies and required approvals. A component of a group is ' +
      'started by its group.',
  },
  pause: {
    summary: 'Pause a rollout',
    description:
      'Stops starting new nodes. Nodes in flight finish first, so the response may still show the status ' +
      '`running`.',
  },
  resume: {
    summary: 'Resume a rollout',
    description:
      'Resumes a paused rollout or withdraws a pending pause. The failures so far are acknowledged, and ' +
      'nodes whose staging failed are staged again. Rejected while the rollout is paused with a stalled ' +
      'health check.',
  },
  cancel: {
    summary: 'Cancel a rollout',
    description:
      'Lets the nodes in flight finish and skips the rest. Upgraded nodes keep the new version. A cancel ' +
      'cannot be undone. To cancel a component of a group, cancel the group.',
  },
  force: {
    summary: 'Force a rollout to continue',
    description:
      'Continues the rollout despite its failure limits or a halted chain. Also accepts nodes whose check has ' +
      'stalled. To bypass a policy, create an override instead.',
  },
  approve: {
    summary: 'Approve a rollout',
    description:
      'Approves the finished canary batch of a breaking migration, or the start of a rollout whose chain ' +
      'requires a second person. Where a second person is required, the creator of the rollout cannot ' +
      'approve it.',
  },
  rollback: {
    summary: 'Roll back a rollout',
    description:
      'Returns the upgraded nodes to their previous version, reopening the rollout if it has finished. ' +
      'Pauses at the first failure. Needs `acknowledge_state_risk` if the rollback plan says so. ' +
      'Rejected if there is nothing to roll back or a newer rollout has since changed those nodes. To roll ' +
      'back a component of a group, roll back the group.',
  },
  retry: {
    summary: 'Retry a node',
    description:
      'Requests a new attempt for a failed, rolled back or skipped node, in the current direction of the ' +
      'rollout, even if the rollout has finished. A pending node whose staging failed is staged again. ' +
      'Rejected if a newer rollout has since changed the node.',
  },
  forceNode: {
    summary: 'Accept a node whose health check has stalled',
    description:
      'Counts this node as succeeded without a passed health check. The failure limits and the guard against a ' +
      'halted chain stay in force.',
  },
  skip: {
    summary: 'Skip a node',
    description:
      'Skips a pending node, or stops waiting for a node whose agent is offline. If the offline node was in ' +
      'flight, its outcome is unknown until its agent reports again.',
  },
} as const;
