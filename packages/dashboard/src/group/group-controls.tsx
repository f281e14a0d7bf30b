import { PATHS } from '@hoodcloud/contracts/http/api-paths';
import type { RolloutGroupDetail } from '@hoodcloud/contracts/http/rollout-groups';
import type { RolloutGroupControlKind } from '@hoodcloud/domain/state/rollout-group-control';
import { Group } from '@mantine/core';
import type { Question } from '../components/ask-reason.tsx';
import { ControlButton } from '../components/control-button.tsx';
import type { Answers } from '../components/question-fields.tsx';
import { rollbackReview } from '../rollout/rollback-review.tsx';
import { useSession } from '../session/session.tsx';

/** The button label and confirmation text of each group action. */
const GROUP_CONTROL_WORDS: Readonly<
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

/** The first four are the usual next step, and the one that is allowed first is highlighted. */
const ORDER = ['stage', 'start', 'resume', 'pause', 'skip', 'cancel', 'rollback'] as const;

/** The actions that a group currently allows. */
export function GroupControls({ group }: { readonly group: RolloutGroupDetail }) {
  const { api } = useSession();
  const first = ORDER.slice(0, 4).find((kind) => group.legal_controls.includes(kind));
  return (
    <Group gap="xs" role="group" aria-label="Group actions">
      {ORDER.filter((kind) => group.legal_controls.includes(kind)).map((kind) => {
        const { button, consequence } = GROUP_CONTROL_WORDS[kind];
        const question = (): Question => ({
          title: `${button}: ${group.chain_profile_id}`,
          consequence,
          button,
          grave: kind !== 'pause' && kind !== 'stage',
          ...(kind === 'skip' && skipChoice(group)),
          ...(kind === 'rollback' && rollbackReview(PATHS.groupRollbackPlan(group.id))),
          path: PATHS.groupControl(group.id, kind),
          seen: api.seenAt(PATHS.group(group.id)),
        });
        return <ControlButton key={kind} label={button} question={question} plain={kind !== first} />;
      })}
    </Group>
  );
}

function skipChoice({ component_order }: RolloutGroupDetail) {
  const named = component_order.map(({ component_index, binary_name }) => ({
    value: String(component_index),
    label: binary_name,
  }));
  return {
    fields: [{ name: 'index', label: 'Component', choices: [{ value: '', label: 'The current one' }, ...named] }],
    body: ({ index }: Answers) => (index ? { component_index: Number(index) } : {}),
  };
}
