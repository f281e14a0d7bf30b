import { randomUUID } from 'node:crypto';
import { create } from '@bufbuild/protobuf';
import { GovernanceQuerySchema } from '@hoodcloud/contracts/wire/agent-v1';
import { announcedPlans, governanceAnnouncements } from '@hoodcloud/domain/governance/governance-announcements';
import { type GovernanceState, isOpen } from '@hoodcloud/domain/governance/governance-state';
import { nextPollStep, type PollEnd, type PollMemory } from '@hoodcloud/domain/governance/poll-step';
import type { NodeAnswer } from '@hoodcloud/domain/governance/poll-tally';
import { askNode, endGovernancePoll } from '../../commands/governance-queries.ts';
import type { Database } from '../../db/database.ts';
import { storableJson } from '../../db/storable-json.ts';
import { type Disagreement, disagreementFinding, disagreementsAbout } from '../../incidents/disagreements.ts';
import { recordAnnouncements } from '../../upcoming/store/announcements.ts';
import { recordSourcePoll } from '../../upcoming/store/source-status.ts';
import { readChainNodes, votersOf, type WatchedChain, whyNobody } from './candidate-nodes.ts';
import { type InfoFile, readInfoFiles } from './info-files.ts';

/** While no node can be asked, or proposals remain to be read. */
const SOON_MS = 5_000;

/** What the source keeps between polls. */
interface Cursor extends PollMemory {
  readonly infoFiles: readonly InfoFile[];
}

export interface PollContext {
  readonly db: Database;
  /** For a plan's `info` URL, which a stranger may have chosen. */
  readonly fetch: typeof fetch;
  readonly watched: WatchedChain;
  readonly now: Date;
}

/** Takes a chain's poll one step further: asks a node, or ends it. @param answers those of this poll so far */
export async function advancePoll(context: PollContext, answers: readonly NodeAnswer[]): Promise<void> {
  const { db, watched, now } = context;
  const { chain } = watched;
  const stored = await storedCursor(db, chain);
  const nodes = await readChainNodes(db, watched);
  // A profile that no host uses yet is not a failure.
  if (nodes.length === 0 && stored === null && answers.length === 0) return;
  const cursor = stored ?? { state: null, failures: [], infoFiles: [] };
  const step = nextPollStep({ chain, memory: cursor, voters: votersOf(nodes), answers, now: now.getTime() });
  if (step.kind === 'ask') return askNode(db, chain, step.node.id, queryOf(watched, cursor.state), now);
  if (answers.length === 0) {
    return endPoll(context, { error: whyNobody(nodes, watched.binary), cursor, disputes: [], nodes, soon: true });
  }
  const disputes = step.disputes.flatMap((one) =>
    nodes.filter(({ name }) => name === one.node).map(({ id }) => ({ ...one, nodeId: id })),
  );
  const { infoFiles, ...announced } = await announce(context, cursor, step);
  const { error, warning, memory, accepted } = step;
  const soon = accepted?.moreProposals ?? false;
  return endPoll(context, { ...announced, error, warning, disputes, nodes, cursor: { ...memory, infoFiles }, soon });
}

async function storedCursor(db: Database, chain: string): Promise<Cursor | null> {
  const row = await db
    .selectFrom('upgrade_sources')
    .select('cursor')
    .where((where) => where.and({ chain_profile_id: chain, source: 'governance' }))
    .executeTakeFirst();
  return (row?.cursor ?? null) as Cursor | null;
}

function queryOf({ binary, endpoint }: WatchedChain, state: GovernanceState | null) {
  return create(GovernanceQuerySchema, {
    queryId: randomUUID(),
    binaryName: binary,
    endpoint,
    knownPlan: state?.plan?.name ?? '',
    openProposals: state?.proposals.filter(isOpen).map(({ id }) => BigInt(id)) ?? [],
    ...(state?.lastProposal != null && { lastProposal: BigInt(state.lastProposal) }),
  });
}

/** The announcements of an accepted reading, and the `info` files to keep. */
async function announce(
  context: PollContext,
  cursor: Cursor,
  { accepted: reading, memory: { state: after } }: PollEnd,
): Promise<Pick<PollResult, 'announcements'> & Pick<Cursor, 'infoFiles'>> {
  if (reading === null || after === null) return { infoFiles: cursor.infoFiles };
  const { binary, member, info_url: policy } = context.watched;
  const request = { plans: announcedPlans(after), policy, known: cursor.infoFiles, now: context.now.getTime() };
  const infoFiles = await readInfoFiles(context.fetch, request);
  // A plan that has just ended keeps the draft that it had.
  const files = [...infoFiles, ...cursor.infoFiles.filter((file) => file.policy === policy)];
  const options = { binary, member, fetched: (info: string) => files.find((file) => file.info === info) };
  return { announcements: governanceAnnouncements({ before: cursor.state, reading, after }, options), infoFiles };
}

interface PollResult {
  readonly announcements?: Parameters<typeof recordAnnouncements>[1]['announcements'];
  readonly error: string | null;
  readonly warning?: string | null;
  readonly disputes: readonly Disagreement[];
  readonly nodes: readonly { readonly id: string; readonly name: string }[];
  readonly cursor: Cursor;
  readonly soon: boolean;
}

function endPoll({ db, watched, now }: PollContext, result: PollResult): Promise<void> {
  const { announcements, error, warning = null, disputes, nodes, cursor, soon } = result;
  const source = { chain: watched.chain, source: 'governance' } as const;
  const pauseMs = Math.min(watched.poll_seconds * 1000, soon ? SOON_MS : Number.POSITIVE_INFINITY);
  return db.transaction().execute(async (tx) => {
    await endGovernancePoll(tx, watched.chain);
    if (announcements) await recordAnnouncements(tx, { ...source, announcements });
    const subject = `plan:${watched.chain}`;
    const findings = disputes.map((one) => disagreementFinding(subject, one));
    await disagreementsAbout(subject).update(tx, findings, now, {
      staysOpen: ({ node_id }) => nodes.some(({ id, name }) => id === node_id && cursor.dissenters?.includes(name)),
    });
    const nextPollAt = new Date(now.getTime() + pauseMs);
    await recordSourcePoll(tx, {
      ...source,
      at: now,
      error,
      warning,
      nextPollAt,
      cursor: JSON.parse(storableJson(cursor)),
    });
  });
}
