import { type ForkClient, forkAt, scheduleOf, type UnreadyNode, unreadyNodes } from '../timed-fork/node-standing.ts';
import { CANCELLED_TEXT, MISSED_AFTER_MS } from './state-rule.ts';
import type { CancelCause, UpcomingState } from './upcoming-state.ts';
import type { UpgradeProblem } from './upgrade-announcement.ts';

interface NamedNode {
  readonly id: string;
  readonly name: string;
}

/** What the calendar remembers of a fork by time. */
export interface StoredFork {
  /** Epoch milliseconds. The time is what identifies the fork. */
  readonly at: number;
  readonly name: string;
  readonly state: UpcomingState;
  readonly cancelCause: CancelCause | null;
  readonly dismissedBy: string | null;
  /** The only node that has ever named it; null once a second one has. */
  readonly onlyNode: NamedNode | null;
  readonly unready: readonly UnreadyNode[];
}

/** A fork by time in the calendar. It names no release, so nothing can be staged or started for it. */
export interface TimedFork extends StoredFork {
  readonly total: number;
  readonly readiness: string;
  readonly problems: readonly UpgradeProblem[];
}

export interface TimedForkFacts {
  readonly now: number;
  readonly clients: readonly ForkClient[];
  readonly stored: readonly StoredFork[];
}

/**
 * The forks by time of one chain, soonest first, without those that stay done. Any node can put a fork in the calendar,
 * since the first one that is upgraded is the only one to know. Nodes that disagree on the time make two forks.
 */
export function timedForks(facts: TimedForkFacts): TimedFork[] {
  const { now, clients, stored } = facts;
  const named = clients.flatMap((client) => {
    const { current, next } = scheduleOf(client) ?? {};
    return [current?.at ?? 0, next && next.at > now ? next.at : 0];
  });
  const times = new Set([...stored.map(({ at }) => at), ...named.filter((at) => at > 0)]);
  return [...times].sort((a, b) => a - b).flatMap((at) => evaluateFork(at, facts) ?? []);
}

/** Only the name can tell: an execution client that names no fork may just as well be too old for it. */
const CONSENSUS_ONLY_FORKS = ['Altair', 'Bellatrix'];

function affectedClients(
  at: number,
  clients: readonly ForkClient[],
  previous: StoredFork | undefined,
): readonly ForkClient[] {
  const witnesses = clients.filter((client) => forkAt(client, at) !== null);
  const isConsensusOnly =
    CONSENSUS_ONLY_FORKS.includes(nameOf(at, witnesses, previous)) &&
    witnesses.every(({ layer }) => layer === 'consensus');
  return isConsensusOnly ? clients.filter(({ layer }) => layer === 'consensus') : clients;
}

function evaluateFork(at: number, { now, clients: all, stored }: TimedForkFacts): TimedFork | null {
  const previous = stored.find((one) => one.at === at);
  const clients = affectedClients(at, all, previous);
  const isPast = now >= at;
  const wasOpen = previous !== undefined && previous.state !== 'done';
  const missed = new Set(previous?.unready.filter(({ status }) => status === 'missed').map(({ nodeId }) => nodeId));
  const unready = unreadyNodes({ at, now, clients, isOverdue: now - at >= MISSED_AFTER_MS, wasOpen, missed });
  const isMissed = unready.some(({ status }) => status === 'missed');
  // A fork that is over is news only if a node is on other rules, as after a rollback to an older release.
  if (isPast && !wasOpen && !isMissed) return null;

  const witnesses = clients.filter((client) => forkAt(client, at) !== null);
  const onlyNode = onlyNodeOf(witnesses, previous);
  // What an operator dismissed as one node's word is back when another confirms it.
  const isNews = previous === undefined || (previous.onlyNode !== null && onlyNode === null);
  const dismissedBy = isNews ? null : previous.dismissedBy;
  const isMoved = witnesses.length === 0 && (previous?.cancelCause === 'replaced' || hasMoved(at, clients, onlyNode));
  const cancelCause = dismissedBy !== null ? 'dismissed' : isMoved ? 'replaced' : null;
  const total = new Set(clients.map(({ nodeId }) => nodeId)).size;
  const isDeserted = total === 0 && !isPast;
  const state = cancelCause === null ? stateOf(isPast, isMissed, unready.length === 0 && !isDeserted) : 'cancelled';
  const isForgotten = isDeserted || (witnesses.length === 0 && unready.some(({ status }) => status !== 'unknown'));
  return {
    at,
    name: nameOf(at, witnesses, previous),
    state,
    cancelCause,
    dismissedBy,
    onlyNode,
    total,
    unready,
    readiness: cancelCause === null ? readinessOf(isPast, total, unready, onlyNode) : CANCELLED_TEXT[cancelCause],
    problems: [...(onlyNode === null ? [] : [unconfirmed(onlyNode.name)]), ...(isForgotten ? [FORGOTTEN] : [])],
  };
}

function onlyNodeOf(witnesses: readonly ForkClient[], previous: StoredFork | undefined): NamedNode | null {
  const named = witnesses.map(({ nodeId, nodeName }) => ({ id: nodeId, name: nodeName }));
  const first = previous === undefined ? named[0] : previous.onlyNode;
  return first && named.every(({ id }) => id === first.id) ? first : null;
}

/**
 * Whether those who could have named the fork now expect theirs at another time. Knowing none is not enough: that is
 * also what a rollback of the only upgraded node looks like.
 */
function hasMoved(at: number, clients: readonly ForkClient[], onlyNode: NamedNode | null): boolean {
  const judges = clients.filter(({ nodeId }) => onlyNode === null || nodeId === onlyNode.id).map(scheduleOf);
  return judges.length > 0 && judges.every((schedule) => schedule?.next && schedule.current.at < at);
}

function stateOf(isPast: boolean, isMissed: boolean, isEveryNodeReady: boolean): UpcomingState {
  if (!isPast) return isEveryNodeReady ? 'ready' : 'scheduled';
  if (isMissed) return 'missed';
  return isEveryNodeReady ? 'done' : 'running';
}

/** Only beacon nodes know a fork's name. Until one does, its fork ID stands in. */
function nameOf(at: number, witnesses: readonly ForkClient[], previous: StoredFork | undefined): string {
  const forks = witnesses.flatMap((client) => forkAt(client, at) ?? []);
  const name = commonest(forks.flatMap((fork) => fork.name || []));
  return name ?? previous?.name ?? `fork-${commonest(forks.map(({ id }) => id))}`;
}

function commonest(texts: readonly string[]): string | undefined {
  const counts = new Map<string, number>();
  for (const text of texts.toSorted()) counts.set(text, (counts.get(text) ?? 0) + 1);
  return [...counts].sort((a, b) => b[1] - a[1])[0]?.[0];
}

function readinessOf(
  isPast: boolean,
  total: number,
  unready: readonly UnreadyNode[],
  onlyNode: NamedNode | null,
): string {
  if (total === 0) return 'no node to ask';
  const count = (status: UnreadyNode['status']): number => unready.filter((node) => node.status === status).length;
  return [
    `${total - unready.length} of ${total} nodes ${isPast ? 'follow' : 'know'} it`,
    count('missed') > 0 && `${count('missed')} missed it`,
    count('unknown') > 0 && `cannot tell for ${count('unknown')}`,
    onlyNode !== null && 'unconfirmed',
  ]
    .filter(Boolean)
    .join(', ');
}

function unconfirmed(node: string): UpgradeProblem {
  const message = `Only ${node} has named this fork, and nothing confirms it. Check the network's announcement.`;
  return { code: 'fork_unconfirmed', message, stops: false };
}

const FORGOTTEN: UpgradeProblem = {
  code: 'fork_forgotten',
  message: 'No node names this fork any more. Dismiss it if the network has called it off.',
  stops: false,
};
