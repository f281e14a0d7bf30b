import { namesText } from '@hoodcloud/contracts/http/plan-text';
import type { RolloutPlanView } from '@hoodcloud/contracts/http/rollout-plan';
import type { CreateRolloutRequest } from '@hoodcloud/contracts/http/rollout-requests';
import type { UpcomingUpgradeView } from '@hoodcloud/contracts/http/upcoming';
import { heldReason } from '@hoodcloud/domain/node/node-hold';
import { deadlineWarning } from '@hoodcloud/domain/plan/plan-estimate';
import { endangersQuorum } from '@hoodcloud/domain/plan/plan-share';
import { messageOf } from '@hoodcloud/domain/reasons/reasons';
import { isImageKey } from '@hoodcloud/domain/release/artifact-kind';
import { vouchesForImages } from '@hoodcloud/domain/release/trust-rules';
import { namedBatchText, UNNAMED_BATCH } from '@hoodcloud/domain/rollout/batching/batch-order';
import { mayComeLate } from '@hoodcloud/domain/rollout/batching/batch-plan';
import { needsUpgrade } from '@hoodcloud/domain/rollout/decide/rollout-outcome';
import { cooldownReason } from '@hoodcloud/domain/rollout/gates/trust';
import { oneLine } from '@hoodcloud/domain/text/printable';
import { fixedZoneWarnings } from '@hoodcloud/domain/time/time-zone';
import { sql } from 'kysely';
import type { Db } from '../db/database.ts';
import { loadHolds } from '../nodes/node-holds.ts';
import { coverageGaps } from '../notifications/channel-coverage.ts';
import { claimWarnings, forkWarnings } from '../rollouts/create/fork-checks.ts';
import type { PreparedRollout } from '../rollouts/create/prepare-rollout.ts';
import type { PlannedNode } from '../rollouts/create/survey-fleet.ts';
import { loadTrust } from '../rollouts/release/release-trust.ts';
import { readUpcoming } from '../upcoming/read-upcoming.ts';
import { readAnnouncements } from '../upcoming/store/announcements.ts';
import { earlierRollbackWarnings } from './earlier-rollback.ts';
import { refusalWarnings } from './hosts/host-findings.ts';
import { quorumWarnings } from './quorum-warnings.ts';
import { syncCommitteeWarnings } from './sync-committee-warnings.ts';
import { templateWarnings } from './template-warnings.ts';
import { sentryWarnings, unknownSigningWarnings, validatorWarnings } from './validator-warnings.ts';

/**
 * What a plan points out although it breaks no rule.
 * @param isDrawnAgain the rollout has no id yet, so its random canaries will differ from those shown
 */
export async function planWarnings(
  db: Db,
  prepared: PreparedRollout,
  view: Omit<RolloutPlanView, 'warnings'>,
  isDrawnAgain: boolean,
): Promise<string[]> {
  const { draft, nodes } = prepared;
  const { request, upgrade } = draft;
  const eligible = nodes.filter(({ eligibility }) => eligibility.kind === 'eligible');
  const random =
    request.strategy === 'canary' &&
    request.canary_node_ids === undefined &&
    eligible.length > request.canary_size &&
    isDrawnAgain;
  // A fork halts every node anyway, so the share that is down at once is no risk of the rollout.
  const shares = upgrade.fork === undefined ? view.shares : [];
  return [
    ...(await validatorWarnings(
      db,
      request.chain_profile_id,
      upgrade.binary_name ?? '',
      eligible.map(({ id }) => id),
    )),
    ...(view.downgrades ?? []).map(({ message }) => message),
    ...(view.known_as
      ? [`Nodes have run this very file as ${view.known_as.join(', ')}. Check that it is ${view.target_version}.`]
      : []),
    ...(await earlierRollbackWarnings(db, draft)),
    ...prepared.calendarWarnings,
    ...warnings(prepared, eligible, random),
    ...(view.host_checks ? refusalWarnings(view.host_checks) : []),
    ...imageWarnings(draft),
    ...fixedZoneWarnings((request.windows ?? []).map(({ time_zone }) => time_zone)),
    ...forkWarnings(draft),
    ...unarmedWarnings(prepared),
    ...(await otherClientWarnings(db, prepared)),
    ...(await deadlineWarnings(db, view)),
    ...claimWarnings(prepared.claim, draft),
    ...quorumWarnings(prepared, view.batches),
    ...(await syncCommitteeWarnings(db, draft, eligible)),
    ...templateWarnings(draft.configChanges),
    ...(upgrade.fork === undefined ? await sentryWarnings(db, request.chain_profile_id, eligible) : []),
    ...lateWarnings(prepared),
    ...(await cooldownWarnings(db, prepared)),
    ...approvalWarnings(prepared),
    ...(await heldWarnings(db, eligible)),
    ...orderWarnings(request, view.batches),
    ...risks({ ...view, shares }, upgrade.drift_policy),
    ...draft.hazards,
    ...(await coverageGaps(db, [request.chain_profile_id])).map(({ message }) => message),
    ...unknownSigningWarnings(view.unknown_signing),
  ];
}

/** On a chain that requires signatures, nobody should take an image for one that its publisher has signed. */
function imageWarnings({ trust, upgrade, artifactKind }: PreparedRollout['draft']): string[] {
  const hasImage = artifactKind === 'image' || Object.keys(upgrade.artifacts ?? {}).some(isImageKey);
  if (!trust.signatureRequired || !hasImage || !vouchesForImages(upgrade.manifest_key, trust.signatureThreshold))
    return [];
  return [
    `The image's own signature is not verified. Its digest is pinned by the manifest, which key ${upgrade.manifest_key} signed.`,
  ];
}

/** The nodes that a fork's rollout cannot arm now. */
function unarmedWarnings({ draft, nodes }: PreparedRollout): string[] {
  if (draft.upgrade.fork === undefined) return [];
  const naming = (label: string, some: readonly PlannedNode[], then: string): string[] =>
    some.length === 0 ? [] : [`${label}: ${namesText(some.map(({ name }) => name))}. ${then}`];
  return [
    ...naming(
      'Offline',
      nodes.filter(({ online, eligibility }) => !online && eligibility.kind === 'eligible'),
      'Such a node is armed when its agent is back. If that is too late, it halts at the height without this release.',
    ),
    ...naming(
      'Not armed',
      nodes.filter(({ eligibility }) => eligibility.kind === 'skipped' && needsUpgrade(eligibility.reason.code)),
      'A skipped node halts at the height without this release. Fix the cause, then add it with hoodctl rollout retry.',
    ),
  ];
}

/** A fork stops every client of the chain, but a rollout covers only one. */
async function otherClientWarnings(db: Db, { draft: { request, upgrade } }: PreparedRollout): Promise<string[]> {
  if (upgrade.fork === undefined) return [];
  const rows = await db
    .selectFrom('nodes as n')
    .select('n.name')
    .where('n.chain_profile_id', '=', request.chain_profile_id)
    .where('n.removed_at', 'is', null)
    .where(
      sql<boolean>`(select bool_and(binary_name <> ${upgrade.binary_name}) from node_components where node_id = n.id)`,
    )
    .where(sql<boolean>`n.id not in (select rn.node_id from rollout_nodes rn join rollouts r on r.id = rn.rollout_id
      where r.chain_profile_id = ${request.chain_profile_id} and r.start_at_height = ${upgrade.fork.height}
        and r.direction = 'upgrade' and r.status <> 'canceled' and rn.status <> 'skipped')`)
    .orderBy('n.name')
    .execute();
  if (rows.length === 0) return [];
  const names = rows.slice(0, 10).map(({ name }) => name);
  const more = rows.length > names.length ? ` and ${rows.length - names.length} more` : '';
  return [
    `This rollout does not prepare nodes without ${upgrade.binary_name} for the fork: ${names.join(', ')}${more}. Arm each other client with its own upgrade for this height.`,
  ];
}

/** Warns about empty batches, and about nodes that go last because no batch selects them. */
function orderWarnings({ batches: named = [] }: CreateRolloutRequest, planned: RolloutPlanView['batches']): string[] {
  const found = named.flatMap((batch, position) => {
    const text = namedBatchText(batch);
    if (planned.some(({ of }) => of === text)) return [];
    return [
      `batches.${position} (${text}) is empty: no eligible node matches it that is not already in an earlier batch.`,
    ];
  });
  const rest = planned.filter(({ of }) => of === UNNAMED_BATCH).flatMap(({ nodes }) => nodes);
  if (rest.length === 0) return found;
  return [
    ...found,
    `${rest.length === 1 ? '1 node matches no batch and goes' : `${rest.length} nodes match no batch and go`} last.`,
  ];
}

function warnings({ draft }: PreparedRollout, eligible: readonly PlannedNode[], randomCanaries: boolean): string[] {
  const { request, upgrade } = draft;
  const found: string[] = [];
  if (upgrade.migration_type === 'compatible' && request.strategy !== 'canary' && upgrade.fork === undefined) {
    found.push('The upgrade includes a compatible migration: the canary strategy is recommended.');
  }
  if (randomCanaries) {
    found.push('The canaries are drawn at random when the rollout starts; the nodes shown are one such draw.');
  }
  if (eligible.length === 0) found.push('No node can be upgraded now, so a start would be refused.');
  const unknown = eligible.filter(({ version }) => version === null);
  if (unknown.length > 0) {
    const names = unknown.map(({ name }) => name).join(', ');
    found.push(`No version is recorded for ${names}: a rollback needs the backup on the host.`);
  }
  const others = eligible.filter(({ version }) => version !== null && version !== request.source_version);
  if (request.upgrade_id === undefined && request.source_version !== undefined && others.length > 0) {
    found.push(
      `${others.map(({ name, version }) => `${name} (${version})`).join(', ')} do not run ${request.source_version}.`,
    );
  }
  return found;
}

/** Names the nodes that are unavailable now but may be added later. */
function lateWarnings({ draft, nodes }: PreparedRollout): string[] {
  if (draft.request.late_nodes === 'ignore') return [];
  const away = nodes.flatMap(({ name, eligibility }) =>
    eligibility.kind === 'skipped' && mayComeLate(eligibility.reason.code) ? [name] : [],
  );
  const them = away.length === 0 ? 'Nodes' : `${away.join(', ')}, and nodes`;
  return [`${them} that join or reconnect before the rollout finishes are upgraded last.`];
}

/** A release below the minimum age can be planned and created, but its nodes wait. */
async function cooldownWarnings(db: Db, { draft }: PreparedRollout): Promise<string[]> {
  const { trust, upgrade, artifactKind } = draft;
  const facts = await loadTrust(db, trust, {
    ...upgrade,
    artifact_kind: artifactKind,
    upgrade_id: draft.request.upgrade_id ?? null,
  });
  const young = cooldownReason(facts, Date.now());
  return young === null ? [] : [messageOf(young.reason)];
}

/** Warns that a second person is needed, so that one can be arranged before the start. */
function approvalWarnings({ draft }: PreparedRollout): string[] {
  if (!draft.startApproval) return [];
  const setting = draft.trust.twoPersons ? 'trust.approvals' : 'two_person_approval';
  return [
    `The chain requires a second person (${setting}): someone other than the rollout's creator must approve it before the first node starts.`,
  ];
}

/** Held nodes stay in the plan, but wait until their hold ends. */
async function heldWarnings(db: Db, eligible: readonly PlannedNode[]): Promise<string[]> {
  const holds = await loadHolds(
    db,
    eligible.map(({ id }) => id),
  );
  return eligible.flatMap(({ id, name }) => {
    const held = heldReason(name, holds.get(id), Date.now());
    return held === null ? [] : [`${messageOf(held)}. Its upgrade waits until the hold ends.`];
  });
}

/** Risks that follow from the plan's shares, config diffs and artifact checks. */
function risks(
  plan: Pick<RolloutPlanView, 'shares' | 'config_diffs' | 'artifact_checks'>,
  driftPolicy: 'fail' | 'overwrite',
): string[] {
  const found: string[] = [];
  for (const { measure, zone, batch_index, down, total } of plan.shares) {
    if (measure === 'power' || !endangersQuorum({ down, of: total })) continue;
    const where = zone === null ? 'of this chain and type' : `in zone ${zone}`;
    const share = Math.round((100 * down) / total);
    found.push(`Batch ${batch_index + 1} takes ${down} of ${total} nodes ${where} down at once (${share} %).`);
  }
  for (const { path, nodes, change, edited_on_host } of plan.config_diffs) {
    if (!edited_on_host || change === 'unchanged') continue;
    const names = nodes.map(({ node_name }) => node_name).join(', ');
    const then =
      driftPolicy === 'fail' ? 'the upgrade fails there before anything is stopped' : 'the edit is overwritten';
    found.push(`${path} was edited on ${names}: ${then}.`);
  }
  for (const { url, state, remark } of plan.artifact_checks) {
    if (state === 'refused' || state === 'unreachable') found.push(`${url}: ${remark}`);
  }
  return found;
}

/** The chain's forks by time and the announced deadlines of the plan's component, each against the plan's times. */
async function deadlineWarnings(
  db: Db,
  plan: Pick<RolloutPlanView, 'chain_profile_id' | 'binary_name' | 'schedule' | 'estimate'>,
): Promise<string[]> {
  const { chain_profile_id: chain, schedule, estimate } = plan;
  const dated = (await readUpcoming(db, { chain })).filter(({ height, due_at }) => height === null && due_at !== null);
  if (dated.length === 0) return [];
  const announced = new Set((await readAnnouncements(db, chain)).map(({ dueAt }) => dueAt));
  // `due_at` may also be the start time of a rollout, which is no deadline.
  const isDeadline = ({ binary_name, announcements, due_at }: UpcomingUpgradeView): boolean =>
    binary_name === plan.binary_name && announcements.length > 0 && announced.has(Date.parse(due_at ?? ''));
  const startAt = schedule?.first_start_at ? Date.parse(schedule.first_start_at) : null;
  const times = { now: Date.now(), startAt, durationMs: estimate.rollout_ms };
  return dated
    .filter((upgrade) => upgrade.timed_fork !== undefined || isDeadline(upgrade))
    .map(({ due_at, timed_fork, name, readiness }) =>
      deadlineWarning(
        { at: Date.parse(due_at ?? ''), isFork: timed_fork !== undefined, name: oneLine(name), readiness },
        times,
      ),
    );
}
