import type { UpcomingUpgradeView } from '@hoodcloud/contracts/http/upcoming';
import type { AdoptDraftRequest } from '@hoodcloud/contracts/http/upcoming-requests';
import { DomainError } from '@hoodcloud/domain/state/errors';
import type { ChosenDraft } from '@hoodcloud/domain/upcoming/choose-draft';
import type { CalendarEntry } from '@hoodcloud/domain/upcoming/evaluate-upgrade';
import { isClosed } from '@hoodcloud/domain/upcoming/upcoming-state';
import type { Db } from '../db/database.ts';
import type { ChainReaders } from '../manifests/chain-files.ts';
import { contentHashOf } from '../manifests/manifest-reader.ts';
import { storeChainFiles } from '../manifests/stored-files.ts';
import { unsignedManifestProblems } from '../manifests/unsigned-manifest.ts';
import { draftManifest } from './draft-manifest.ts';
import { requireUpcoming } from './read-upcoming.ts';
import { refreshCalendar } from './refresh-calendar.ts';
import { markAdopted } from './store/entries.ts';

export interface AdoptionFiles extends ChainReaders {
  readonly manualRollouts: 'allow' | 'deny';
}

/**
 * Stores an upgrade's draft as an unsigned manifest, in the caller's transaction, which must be rolled back after an
 * error. A node type that has a manifest keeps it.
 * @param together node types that one rollout will take, and that therefore need one manifest between them
 * @throws ProblemError 404; DomainError `upcoming_closed`, `upcoming_changed`, `draft_unusable`, `draft_changed`,
 * `unknown_node_type`, `manual_rollouts_denied` or `manifest_signature`; FileFormatError
 */
export async function adoptDraft(
  tx: Db,
  files: AdoptionFiles,
  id: string,
  request: AdoptDraftRequest & { readonly actor: string },
  together?: readonly string[],
): Promise<UpcomingUpgradeView> {
  const { actor, reason, revision } = request;
  const chain = (await requireUpcoming(tx, id)).chain_profile_id;
  const entry = (await refreshCalendar(tx, files, chain)).get(id);
  const view = await requireUpcoming(tx, id);
  if (view.timed_fork)
    throw new DomainError('draft_unusable', 'A fork by time has no draft. Roll out a release that knows it.');
  if (entry === undefined || isClosed(view.state)) {
    throw new DomainError('upcoming_closed', `This upgrade is ${view.state}, so its draft cannot be adopted.`);
  }
  if (revision !== undefined && revision !== view.revision) {
    throw new DomainError('upcoming_changed', 'This upgrade has changed since you read it. Review it again.');
  }
  const { profile } = await files.chains.profile(chain);
  const nodeTypes = lackingManifests(entry, together ?? wantedTypes(entry, profile.node_types, request), request);
  if (nodeTypes.length === 0) return view;

  const draft = adoptable(entry, request);
  const manifests = nodeTypes.map((nodeType) => draftManifest(entry, draft, { ...request, chain, nodeType }));
  const added = manifests.map(({ upgradeId, content }) => ({ path: `upgrades/${chain}/${upgradeId}.yaml`, content }));
  const readers = await storeChainFiles(tx, files.chains, { chainProfileId: chain, files: added, actor, reason });
  for (const { upgradeId } of manifests) {
    const [problem] = unsignedManifestProblems(await readers.manifests.get(chain, upgradeId), files.manualRollouts);
    if (problem !== undefined) throw new DomainError(problem.code, problem.message);
  }
  await markAdopted(
    tx,
    chain,
    manifests.map(({ content }) => contentHashOf(Buffer.from(content))),
  );
  await refreshCalendar(tx, readers, chain, { request: { id, actor, reason } });
  return requireUpcoming(tx, id);
}

/** The `node_type` of each manifest to store. Unless the request lists types, one without a type serves them all. */
function lackingManifests(
  { manifests }: CalendarEntry,
  wanted: readonly string[],
  { node_types }: AdoptDraftRequest,
): (string | null)[] {
  if (manifests.some(({ nodeType }) => nodeType === null)) return [];
  const lacks = (type: string, among: CalendarEntry['manifests']): boolean =>
    !among.some(({ nodeType }) => nodeType === type);
  const unwritten = wanted.filter((type) =>
    lacks(
      type,
      manifests.filter(({ adopted }) => !adopted),
    ),
  );
  return node_types === undefined && unwritten.length > 1 ? [null] : wanted.filter((type) => lacks(type, manifests));
}

function wantedTypes(
  { progress }: CalendarEntry,
  known: readonly string[],
  { node_types }: AdoptDraftRequest,
): string[] {
  const unknown = node_types?.find((type) => !known.includes(type));
  if (unknown !== undefined) {
    throw new DomainError(
      'unknown_node_type',
      `node_types has "${unknown}", but the chain has only ${known.join(', ')}.`,
    );
  }
  const behind = known.filter((type) => progress.behind.some(({ nodeType }) => nodeType === type));
  return [...new Set(node_types ?? (behind.length > 0 ? behind : known))];
}

function adoptable({ draft }: CalendarEntry, { accept_changed }: AdoptDraftRequest): ChosenDraft {
  if (draft === null) {
    throw new DomainError(
      'draft_unusable',
      'No source names a binary for this upgrade. Announce one, or write a manifest.',
    );
  }
  const obstacles = draft.problems.filter(({ stops }) => stops).map(({ message }) => message);
  if (obstacles.length > 0)
    throw new DomainError('draft_unusable', `The draft cannot be adopted. ${obstacles.join(' ')}`);
  if (draft.changed && !accept_changed) {
    const message = 'A file of this draft was replaced after it was first seen. Find out why, then set accept_changed.';
    throw new DomainError('draft_changed', message);
  }
  return draft;
}
