import { type StoredFork, type TimedFork, timedForks } from '@hoodcloud/domain/upcoming/timed-forks';
import type { UpgradeProblem } from '@hoodcloud/domain/upcoming/upgrade-announcement';
import type { Db } from '../db/database.ts';
import type { ChainReaders } from '../manifests/chain-files.ts';
import { type ForkFleet, loadForkClients } from './load-fork-clients.ts';
import type { EntryContent, EntryDetails, EntryRow } from './store/entries.ts';

/** The keys of other entries are JSON arrays. */
const KEY_PREFIX = 'time:';

/** Whether an entry comes from what nodes know, and not from announcements, manifests or rollouts. */
export function isTimedFork({ key }: EntryRow): boolean {
  return key.startsWith(KEY_PREFIX);
}

/** What to store for a chain's forks by time. @param rows all entries of the chain */
export async function timedForkContents(
  db: Db,
  files: ChainReaders,
  chain: string,
  rows: readonly EntryRow[],
  now: Date,
): Promise<EntryContent[]> {
  const { profile } = await files.chains.profile(chain);
  const fleet = await loadForkClients(db, profile, now);
  const stored = rows.filter(isTimedFork).map(storedForkOf);
  const binary = fleet.clients[0]?.binary ?? profile.binaries[0]?.name ?? '';
  return timedForks({ now: now.getTime(), clients: fleet.clients, stored }).map((fork) => ({
    key: `${KEY_PREFIX}${fork.at}`,
    members: [],
    state: fork.state,
    reached_at: fork.state !== 'cancelled' && fork.at <= now.getTime() ? new Date(fork.at) : null,
    dismissed_by: fork.dismissedBy,
    details: detailsOf(fork, binary, fleet),
  }));
}

function storedForkOf({ key, state, dismissed_by: dismissedBy, details }: EntryRow): StoredFork {
  const { name, cancel_cause: cancelCause, timed_fork: fork } = details as EntryDetails;
  const unready = (fork?.not_ready ?? []).map(({ node_id, node_name, status, reason }) => ({
    nodeId: node_id,
    nodeName: node_name,
    status,
    reason,
  }));
  return {
    at: Number(key.slice(KEY_PREFIX.length)),
    name,
    state,
    cancelCause,
    dismissedBy,
    onlyNode: fork?.only_node ?? null,
    unready,
  };
}

function detailsOf(fork: TimedFork, binary: string, { unasked }: ForkFleet): EntryDetails {
  const { state, total, onlyNode } = fork;
  // Nobody follows the nodes of a cancelled fork, and an entry that keeps changing would never expire.
  const isCancelled = state === 'cancelled';
  const unready = isCancelled ? [] : fork.unready;
  const ready = isCancelled ? 0 : total - unready.length;
  return {
    status: fork.cancelCause === 'replaced' ? 'cancelled' : 'scheduled',
    binary_name: binary,
    name: fork.name,
    plan: null,
    version: null,
    prerelease: false,
    cancel_cause: fork.cancelCause,
    readiness: fork.readiness,
    prepared: state === 'ready' || state === 'done',
    nodes: { total, staged: ready, upgraded: ready },
    height: null,
    due_at: new Date(fork.at).toISOString(),
    voting_ends_at: null,
    released_at: null,
    title: null,
    notes: null,
    link: null,
    announcements: [],
    draft: null,
    problems: isCancelled ? [] : [...fork.problems, ...(unasked.length > 0 ? [notAsked(unasked)] : [])],
    manifests: [],
    rollouts: [],
    timed_fork: {
      only_node: onlyNode,
      not_ready: unready.map(({ nodeId, nodeName, status, reason }) => ({
        node_id: nodeId,
        node_name: nodeName,
        status,
        reason,
      })),
    },
  };
}

function notAsked(binaries: readonly string[]): UpgradeProblem {
  const message = `These components cannot name their forks and are not counted: ${binaries.join(', ')}. Check their release notes.`;
  return { code: 'fork_not_asked', message, stops: false };
}
