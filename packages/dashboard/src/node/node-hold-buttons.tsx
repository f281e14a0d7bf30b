import { PATHS } from '@hoodcloud/contracts/http/api-paths';
import type { NodeView } from '@hoodcloud/contracts/http/nodes';
import { Group } from '@mantine/core';
import type { Question } from '../components/ask-reason.tsx';
import { ControlButton } from '../components/control-button.tsx';
import type { QuestionField } from '../components/question-fields.tsx';

const DURATIONS = Object.entries({
  '1 hour': 1,
  '4 hours': 4,
  '1 day': 24,
  '3 days': 72,
  '1 week': 168,
  '30 days': 720,
}).map(([label, hours]) => ({ label, value: String(hours * 3600) }));

/** Holds a node, so that no rollout changes it for a while. */
export function HoldButton({
  id,
  name,
  small = false,
}: {
  readonly id: string;
  readonly name: string;
  readonly small?: boolean;
}) {
  const question = (): Question => ({
    title: `Hold ${name}`,
    consequence:
      'No rollout starts on this node until the hold expires or is released. An upgrade in progress finishes.',
    button: 'Hold',
    fields: [{ name: 'seconds', label: 'Duration', choices: DURATIONS, initial: '86400' }],
    path: PATHS.nodeControl(id, 'hold'),
    body: ({ seconds }) => ({ expires_in_seconds: Number(seconds) }),
  });
  return <ControlButton label="Hold" ariaLabel={`Hold ${name}`} question={question} small={small} />;
}

/** Everything that an operator can request for a node, whatever its rollouts. */
export function NodeActions({ node }: { readonly node: NodeView }) {
  if (node.removed_at) return null;
  const hasComponents = node.components.length > 0;
  return (
    <Group gap="xs" role="group" aria-label="Node actions">
      {node.pending_approval && (
        <ControlButton label="Approve" scope="admin" plain={false} question={() => approval(node)} />
      )}
      <HoldButton id={node.id} name={node.name} />
      {hasComponents && <ControlButton label="Pin" question={() => pin(node)} />}
      {node.holds.length > 0 && <ControlButton label="Release" question={() => release(node)} />}
      {hasComponents && <ControlButton label="Set version" question={() => naming(node)} />}
      <ControlButton label="Remove" scope="admin" question={() => removal(node)} />
    </Group>
  );
}

function componentField({ components }: NodeView): QuestionField {
  const choices = components.map(({ binary_name, binary_version }) => ({
    value: binary_name,
    label: `${binary_name} (${binary_version ?? 'unknown version'})`,
  }));
  return { name: 'binary', label: 'Component', choices };
}

function pin(node: NodeView): Question {
  return {
    title: `Pin a component of ${node.name}`,
    consequence: 'Rollouts of any other version skip this node.',
    button: 'Pin',
    fields: [
      componentField(node),
      { name: 'version', label: 'Version', description: 'Default: the one that it runs', optional: true },
      { name: 'seconds', label: 'Duration', choices: [{ value: '', label: 'Until released' }, ...DURATIONS] },
    ],
    path: PATHS.nodeControl(node.id, 'pin'),
    body: ({ binary, version, seconds }) => ({
      binary_name: binary,
      ...(version?.trim() && { version: version.trim() }),
      ...(seconds && { expires_in_seconds: Number(seconds) }),
    }),
  };
}

function naming(node: NodeView): Question {
  return {
    title: `Set a version of ${node.name}`,
    consequence: 'Records which version the running binary is. Nothing changes on the host.',
    button: 'Set version',
    fields: [componentField(node), { name: 'version', label: 'Version', placeholder: 'v1.2.3' }],
    send: (api, { binary = '', version = '' }, reason) =>
      api.post(PATHS.nodeVersion(node.id, binary), { version: version.trim(), reason }),
  };
}

function release({ id, name }: NodeView): Question {
  return {
    title: `Release ${name}`,
    consequence: 'Its hold and all its pins are removed. A rollout that waits for the node continues.',
    button: 'Release',
    path: PATHS.nodeControl(id, 'release'),
  };
}

function approval({ id, name }: NodeView): Question {
  return {
    title: `Approve ${name}`,
    consequence: 'The node joins the fleet, and rollouts may upgrade it.',
    button: 'Approve',
    path: PATHS.nodeControl(id, 'approve'),
  };
}

function removal({ id, name }: NodeView): Question {
  return {
    title: `Remove ${name}`,
    consequence:
      'Its agent can no longer connect, and no rollout changes it. The node keeps running on its host. This cannot be undone.',
    button: 'Remove',
    grave: true,
    path: PATHS.nodeControl(id, 'remove'),
  };
}
