import { type CreateRolloutBody, createRolloutSchema } from '@hoodcloud/contracts/http/rollout-requests';
import type { UpcomingUpgradeView } from '@hoodcloud/contracts/http/upcoming';
import type { RolloutNodes } from '@hoodcloud/domain/automatic/next-rollout';
import { nodeTypeFields } from '@hoodcloud/domain/node/node-types';
import type { Database, Db } from '../db/database.ts';
import { requestControl } from '../rollouts/control/request-control.ts';
import { createRollout } from '../rollouts/create/create-rollout.ts';
import type { RolloutSources } from '../rollouts/create/prepare-rollout.ts';
import { type AdoptionFiles, adoptDraft } from '../upcoming/adopt-draft.ts';
import { refreshCalendar } from '../upcoming/refresh-calendar.ts';
import { linkRollout } from '../upcoming/store/entries.ts';
import { type ActingPolicy, loadActingPolicies } from './automatic-policies.ts';
import { decideChain } from './decide-chain.ts';

/** What creating a rollout and adopting a draft need. */
export interface AutomaticSources extends RolloutSources {
  readonly files: AdoptionFiles;
}

interface Start {
  readonly upgrade: UpcomingUpgradeView;
  readonly policy: ActingPolicy;
  readonly nodes: RolloutNodes;
  /** With the chain's files as they are now. */
  readonly sources: AutomaticSources;
}

/**
 * Adopts an upgrade's draft, then creates and starts its rollout. These are two transactions, because a rollout reads
 * only committed manifests. Each decides again under the calendar's lock, so neither happens twice or on old facts.
 * @throws DomainError when the manifest or the rollout is refused
 */
export async function startUpgrade(
  db: Database,
  sources: AutomaticSources,
  upgrade: UpcomingUpgradeView,
  now: Date,
): Promise<void> {
  for (const step of [adopt, create]) {
    const chain = upgrade.chain_profile_id;
    const files = { ...sources.files, ...(await sources.files.chains.latest(chain)) };
    await db.transaction().execute(async (tx) => {
      await refreshCalendar(tx, files, chain);
      const decided = await decideChain(tx, files, { chain, policies: await loadActingPolicies(tx), now });
      const fresh = decided.find((one) => one.upgrade.id === upgrade.id);
      if (fresh?.decision.kind !== 'start') return;
      await step(tx, { ...fresh.decision, upgrade: fresh.upgrade, sources: { ...sources, files } });
    });
  }
}

async function adopt(tx: Db, { upgrade, policy, nodes, sources }: Start): Promise<void> {
  if (nodes.manifest !== null) return;
  // The rule lets a changed draft through only if the chain's own plan names its new checksums.
  const request = { actor: policy.actor, accept_changed: true };
  await adoptDraft(tx, sources.files, upgrade.id, request, nodes.types);
}

async function create(tx: Db, start: Start): Promise<void> {
  const { upgrade, policy, nodes, sources } = start;
  const serves = (id: string, type: string): boolean =>
    upgrade.manifests.some(({ upgrade_id, node_type }) => upgrade_id === id && node_type === type);
  const adopted = upgrade.manifests.find(({ upgrade_id }) => nodes.types.every((type) => serves(upgrade_id, type)));
  const upgradeId = nodes.manifest?.upgradeId ?? adopted?.upgrade_id;
  if (upgradeId === undefined) return; // the draft has changed since it was adopted
  const rolloutId = await createRollout(tx, sources, requestOf(start, upgradeId), policy.actor);
  await linkRollout(tx, upgrade.id, rolloutId);
  await requestControl(tx, sources, { rolloutId, kind: 'start', actor: policy.actor });
  await refreshCalendar(tx, sources.files, upgrade.chain_profile_id);
}

function requestOf({ upgrade, policy: { spec }, nodes }: Start, upgradeId: string): CreateRolloutBody {
  // A node that is skipped for being offline would halt at the fork with nothing staged.
  const options = upgrade.height === null ? spec.releases?.rollout : { ...spec.forks, offline_policy: 'wait' };
  const { chain_profile_id } = upgrade;
  return createRolloutSchema.parse({
    ...options,
    chain_profile_id,
    ...nodeTypeFields(nodes.types),
    upgrade_id: upgradeId,
  });
}
