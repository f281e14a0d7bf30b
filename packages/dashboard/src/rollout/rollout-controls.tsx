import { PATHS } from '@hoodcloud/contracts/http/api-paths';
import type { RolloutDetail } from '@hoodcloud/contracts/http/rollout-views';
import type { RolloutControlKind } from '@hoodcloud/domain/state/rollout-control';
import { Group } from '@mantine/core';
import { ControlButton } from '../components/control-button.tsx';
import { useSession } from '../session/session.tsx';
import { wordsOf } from './control-words.ts';
import { rollbackReview } from './rollback-review.tsx';

/** The actions that a rollout currently allows. Per-node actions are in the node's row. */
export function RolloutControls({
  rollout,
  refusal = null,
  wanted = null,
  offers = () => true,
}: {
  readonly rollout: RolloutDetail;
  /** The action that the rollout is waiting for. It is shown first. */
  readonly wanted?: RolloutControlKind | null;
  /** Chooses among the actions, where a page shows them in two places. */
  readonly offers?: (kind: RolloutControlKind) => boolean;
  /** Why this user may not approve; null if they may. */
  readonly refusal?: string | null;
}) {
  const { api } = useSession();
  const legal = rollout.legal_controls.filter((kind) => kind !== 'retry' && kind !== 'skip').filter(offers);
  if (legal.length === 0) return null;
  const kinds = [...legal.filter((kind) => kind === wanted), ...legal.filter((kind) => kind !== wanted)];
  const question = (kind: (typeof kinds)[number]) => {
    const { button, consequence, endpoint, grave = false } = wordsOf(kind, rollout);
    return {
      title: `${button}: ${rollout.chain_profile_id}, ${rollout.binary_name} ${rollout.target_version}`,
      consequence: consequence(rollout),
      button,
      grave,
      ...(kind === 'rollback' && rollbackReview(PATHS.rollbackPlan(rollout.id))),
      path: PATHS.rolloutControl(rollout.id, endpoint),
      seen: api.seenAt(PATHS.rollout(rollout.id)),
    };
  };
  return (
    <Group gap="xs" role="group" aria-label="Rollout actions">
      {kinds.map((kind) => (
        <ControlButton
          key={kind}
          label={wordsOf(kind, rollout).button}
          question={() => question(kind)}
          scope={kind === 'force' ? 'admin' : 'operate'}
          plain={wanted === null ? Boolean(rollout.fork) || wordsOf(kind, rollout).grave === true : kind !== wanted}
          barred={kind === 'approve_canary' && refusal !== null}
        />
      ))}
    </Group>
  );
}
