import type { RolloutGroupControlKind } from '@hoodcloud/domain/state/rollout-group-control';

/** The button label and confirmation text of each group action. */
export const GROUP_CONTROL_WORDS: Readonly<
  Record<RolloutGroupControlKind, { readonly button: string; readonly consequence: string }>
> = {
  stage: {
    button: 'Stage',
    consequence: 'Every node downloads and verifies all components. No node is stopped until the group is started.',
  },
  start: {
    button: 'Start',
    consequence: 'The components will be upgraded in sequence, starting with the first.',
  },
  pause: {
    button: 'Pause',
    consequence:
      'No more nodes will start in any component. Upgrades in progress will finish. Nodes that are armed for a fork are disarmed.',
  },
  resume: { button: 'Resume', consequence: 'The group continues where it paused. Earlier failures no longer count.' },
  cancel: {
    button: 'Cancel group',
    consequence:
      'The group stops permanently. Upgrades in progress will finish, and upgraded nodes keep the new version.',
  },
  rollback: {
    button: 'Roll back',
    consequence: 'Every upgraded component will be rolled back, in reverse order. Each node is restarted.',
  },
  skip: {
    button: 'Skip component',
    consequence: 'The component is skipped, and the group continues with the next one.',
  },
};
