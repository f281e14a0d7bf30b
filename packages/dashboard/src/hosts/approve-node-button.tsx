import { PATHS } from '@hoodcloud/contracts/http/api-paths';
import { ControlButton } from '../components/control-button.tsx';

/** Admits a node that enrolled with a token that requires approval. */
export function ApproveNodeButton({ id, name }: { readonly id: string; readonly name: string }) {
  return (
    <ControlButton
      small
      label="Approve"
      ariaLabel={`Approve ${name}`}
      scope="admin"
      question={() => ({
        title: `Approve ${name}`,
        consequence: 'Its agent can connect, and rollouts of its chain will include it. A new chain gets its profile.',
        button: 'Approve',
        path: PATHS.nodeControl(id, 'approve'),
      })}
    />
  );
}
