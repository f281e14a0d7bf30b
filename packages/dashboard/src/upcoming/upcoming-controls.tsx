import { PATHS } from '@hoodcloud/contracts/http/api-paths';
import { DASHBOARD_PATHS } from '@hoodcloud/contracts/http/dashboard-paths';
import type { UpcomingUpgradeView } from '@hoodcloud/contracts/http/upcoming';
import { listedManifests } from '@hoodcloud/contracts/http/upcoming-manifests';
import { nodeTypesText } from '@hoodcloud/domain/node/node-types';
import { oneLine } from '@hoodcloud/domain/text/printable';
import { isClosed } from '@hoodcloud/domain/upcoming/upcoming-state';
import { Button, Group } from '@mantine/core';
import { Link } from 'react-router';
import type { Question } from '../components/ask-reason.tsx';
import { ControlButton } from '../components/control-button.tsx';

/** The actions that the upgrade's state allows. */
export function UpcomingControls({ upgrade }: { readonly upgrade: UpcomingUpgradeView }) {
  const { chain_profile_id: chain, state, draft, manifests, rollouts, dismissed_by } = upgrade;
  if (dismissed_by !== null) return <ControlButton label="Restore" question={() => hiding(upgrade, 'restore')} />;
  if (isClosed(state)) return null;
  const active = rollouts.filter(({ status }) => status === 'pending' || status === 'running' || status === 'paused');
  const unplanned = active.length > 0 ? [] : listedManifests(upgrade);
  return (
    <Group gap="xs">
      <ControlButton label="Dismiss" question={() => hiding(upgrade, 'dismiss')} />
      {draft?.usable && (manifests.length === 0 || draft.changed) && (
        <ControlButton label="Adopt the draft" scope="admin" plain={false} question={() => adoption(upgrade)} />
      )}
      {unplanned.map(({ upgrade_id, node_types }) => (
        <Button
          key={upgrade_id}
          component={Link}
          to={`${DASHBOARD_PATHS.newPlan}?${new URLSearchParams({ chain, upgrade: upgrade_id })}`}
        >
          Plan a rollout{unplanned.length > 1 && ` (${nodeTypesText({ node_types })})`}
        </Button>
      ))}
    </Group>
  );
}

const HIDING = {
  dismiss: {
    button: 'Dismiss',
    consequence: 'It leaves the calendar and raises no more reminders. The chain may still require it.',
  },
  restore: { button: 'Restore', consequence: 'It returns to the calendar, with its reminders.' },
} as const;

function hiding({ id, name }: UpcomingUpgradeView, control: keyof typeof HIDING): Question {
  return {
    ...HIDING[control],
    title: `${HIDING[control].button} ${oneLine(name)}`,
    grave: control === 'dismiss',
    path: PATHS.upcomingControl(id, control),
  };
}

function adoption({ id, name, draft, revision }: UpcomingUpgradeView): Question {
  const changed = draft?.changed ?? false;
  const sentences = [
    'The draft is stored as a manifest. No node changes until a rollout starts, and every trust rule applies.',
    !draft?.signed && 'Its files are not signed.',
    changed && 'A file was replaced after it was first seen. Continue only if you know why.',
  ];
  return {
    title: `Adopt the draft of ${oneLine(name)}`,
    consequence: sentences.filter(Boolean).join(' '),
    button: changed ? 'Adopt the replaced file' : 'Adopt',
    grave: changed,
    path: PATHS.upcomingControl(id, 'adopt'),
    fields: [
      {
        name: 'migration',
        label: 'Data migration',
        description: 'No source announces this. See the release notes.',
        choices: [
          { value: 'none', label: 'None' },
          { value: 'compatible', label: 'Compatible: the old version can read the data' },
          { value: 'breaking', label: 'Breaking: the old version may not' },
        ],
      },
      {
        name: 'recovery',
        label: 'Recovery plan',
        description: 'What to do if a rollback is not enough.',
        optional: true,
      },
    ],
    body: ({ migration, recovery = '' }) => ({
      revision,
      accept_changed: changed,
      migration_type: migration,
      ...(recovery.trim() !== '' && { recovery_plan: recovery.trim() }),
    }),
  };
}
