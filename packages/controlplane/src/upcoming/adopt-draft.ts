import { createHash } from 'node:crypto';
import { forkField } from '@hoodcloud/contracts/files/manifest-fork';
import type { UpcomingUpgradeView } from '@hoodcloud/contracts/http/upcoming';
import type {
  AdoptDraftRequest,
  DraftManifestRequest,
  DraftManifestView,
} from '@hoodcloud/contracts/http/upcoming-requests';
import { artifactsField, manifestText, upgradeIdFrom } from '@hoodcloud/contracts/releases/manifest-text';
import { withoutGaps } from '@hoodcloud/domain/release-watch/draft-gaps';
import { DomainError } from '@hoodcloud/domain/state/errors';
import type { ChosenDraft } from '@hoodcloud/domain/upcoming/choose-draft';
import { trustInDraft } from '@hoodcloud/domain/upcoming/draft-trust';
import type { CalendarEntry } from '@hoodcloud/domain/upcoming/evaluate-upgrade';
import { isClosed } from '@hoodcloud/domain/upcoming/upcoming-state';
import type { Db } from '../db/database.ts';
import type { ChainReaders } from '../manifests/chain-files.ts';
import { proofFile } from '../manifests/draft-proof.ts';
import { contentHashOf } from '../manifests/manifest-reader.ts';
import { storeChainFiles } from '../manifests/stored-files.ts';
import { requireUpcoming } from './read-upcoming.ts';
import { refreshCalendar } from './refresh-calendar.ts';
import { markAdopted } from './store/entries.ts';

export interface ManifestChoices extends Pick<AdoptDraftRequest, 'migration_type' | 'recovery_plan'> {
  readonly chain: string;
  /** Null: every type. */
  readonly nodeType: string | null;
}

export interface AdoptionFiles extends ChainReaders {
  readonly manualRollouts: 'allow' | 'deny';
}

/**
 * Stores an upgrade's draft as a manifest, in the caller's transaction, which must be rolled back after an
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
  const { actor, reason } = request;
  const { chain, entry, view } = await openEntry(tx, files, id, request);
  const { profile } = await files.chains.profile(chain);
  const nodeTypes = lackingManifests(entry, together ?? wantedTypes(entry, profile.node_types, request), request);
  if (nodeTypes.length === 0) return view;

  const draft = adoptable(entry, request);
  const manifests = nodeTypes.map((nodeType) => draftManifest(entry, draft, { ...request, chain, nodeType }));
  const trust = trustInDraft(entry, profile.trust.drafts ?? []);
  const needsKey = (await files.chains.trustRules(chain, entry.binary))?.manifestKeys ?? null;
  if ('why' in trust && (needsKey !== null || files.manualRollouts === 'deny'))
    throw refusal(id, trust.why, needsKey !== null);
  const added = manifests
    .map(({ upgradeId, content }) => ({ path: `upgrades/${chain}/${upgradeId}.yaml`, content }))
    .flatMap((file) => ('proof' in trust ? [file, proofFile(file, trust.proof)] : [file]));
  // The ID ends in a hash of the content, so this replaces at most the record of an earlier proof.
  const readers = await storeChainFiles(tx, files.chains, {
    chainProfileId: chain,
    files: added,
    replace: 'proof' in trust,
    actor,
    reason,
  });
  await markAdopted(
    tx,
    chain,
    manifests.map(({ content }) => contentHashOf(Buffer.from(content))),
  );
  await refreshCalendar(tx, readers, chain, { request: { id, actor, reason } });
  return requireUpcoming(tx, id);
}

/** The manifest that a person would sign or commit in place of adopting the draft. @throws as `adoptDraft` */
export async function draftAsManifest(
  tx: Db,
  files: ChainReaders,
  id: string,
  request: DraftManifestRequest,
): Promise<DraftManifestView> {
  const { chain, entry } = await openEntry(tx, files, id, request);
  const { upgradeId, content } = draftManifest(entry, adoptable(entry, request), { ...request, chain, nodeType: null });
  const keys = (await files.chains.trustRules(chain, entry.binary))?.manifestKeys ?? [];
  return { chain_profile_id: chain, upgrade_id: upgradeId, content, manifest_keys: [...keys] };
}

async function openEntry(tx: Db, files: ChainReaders, id: string, { revision }: AdoptDraftRequest) {
  const chain = (await requireUpcoming(tx, id)).chain_profile_id;
  const entry = (await refreshCalendar(tx, files, chain)).get(id);
  const view = await requireUpcoming(tx, id);
  if (view.timed_fork) {
    throw new DomainError('draft_unusable', 'A fork by time has no draft. Roll out a release that knows it.');
  }
  if (entry === undefined || isClosed(view.state)) {
    throw new DomainError('upcoming_closed', `This upgrade is ${view.state}, so its draft cannot be adopted.`);
  }
  if (revision !== undefined && revision !== view.revision) {
    throw new DomainError('upcoming_changed', 'This upgrade has changed since you read it. Review it again.');
  }
  return { chain, entry, view };
}

function refusal(id: string, why: string, needsKey: boolean): DomainError {
  const short = id.slice(0, 8);
  const [code, setting, wayOut] = needsKey
    ? ['manifest_signature', 'HOODCLOUD_MANIFEST_KEYS', `sign it: hoodctl upcoming sign ${short}`]
    : [
        'manual_rollouts_denied',
        'HOODCLOUD_MANUAL_ROLLOUTS=deny',
        `put it in the config directory: hoodctl upcoming export ${short} --out FILE`,
      ];
  return new DomainError(code, `${setting} refuses this draft. ${why} After reviewing it, you can ${wayOut}`);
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
  if (obstacles.length > 0) {
    const hasOnlyGaps = !withoutGaps(draft.problems).some(({ stops }) => stops);
    const advice = 'To have its files read, run "hoodctl upcoming accept-hash", or set watch.lookups in profile.yaml.';
    throw new DomainError(
      'draft_unusable',
      ['The draft cannot be adopted.', ...obstacles, ...(hasOnlyGaps ? [advice] : [])].join(' '),
    );
  }
  if (draft.changed && !accept_changed) {
    const message = 'A file of this draft was replaced after it was first seen. Find out why, then set accept_changed.';
    throw new DomainError('draft_changed', message);
  }
  return draft;
}

/** A draft as a manifest. Its ID ends in a hash of its content, so it never takes the place of another. */
function draftManifest(
  { binary, plan, height }: CalendarEntry,
  { source, version, files, layout }: ChosenDraft,
  { chain, nodeType, migration_type, recovery_plan }: ManifestChoices,
): { readonly upgradeId: string; readonly content: string } {
  const fields = {
    chain_profile_id: chain,
    node_type: nodeType ?? undefined,
    binary_name: binary,
    target_version: version,
    artifacts: artifactsField(files),
    layout: layout ?? undefined,
    fork: height === null ? undefined : forkField({ plan, height }),
    state_compatibility: migration_type && { migration_type },
    recovery_plan,
  };
  const name = upgradeIdFrom([binary, version, nodeType], 90);
  const upgradeId = `${name}-${createHash('sha256').update(JSON.stringify(fields)).digest('hex').slice(0, 8)}`;
  return {
    upgradeId,
    content: manifestText([`Adopted from a draft. Source: ${source}.`], { upgrade_id: upgradeId, ...fields }),
  };
}
