import { namesText } from '@hoodcloud/contracts/http/plan-text';
import type { FieldError } from '@hoodcloud/contracts/http/problem';
import { forkText } from '@hoodcloud/domain/fork/fork';
import {
  type ForkMatch,
  forkOfRelease,
  hasNamedRelease,
  isBeforeFork,
  type KnownFork,
  knownForkText,
  waitsForFork,
} from '@hoodcloud/domain/fork/known-fork';
import { sql } from 'kysely';
import type { Db } from '../../db/database.ts';
import { checksumsOf } from '../release/release-trust.ts';
import { loadForkPositions } from '../snapshot/load-fork-positions.ts';
import { loadKnownForks } from '../snapshot/load-known-forks.ts';
import { namesPast } from './crossed-forks.ts';
import type { RolloutDraft } from './rollout-draft.ts';
import type { PlannedNode } from './survey-fleet.ts';

/** What the chain's calendar says of a requested rollout. */
export interface CalendarFindings {
  readonly problems: readonly FieldError[];
  readonly warnings: readonly string[];
}

/** The most nodes that a warning names. */
const MOST_NAMES = 5;

/** Checks a draft against the forks that are known for its chain. */
export async function checkCalendar(
  db: Db,
  draft: RolloutDraft,
  nodes: readonly PlannedNode[],
  id: string,
): Promise<CalendarFindings> {
  const { request, upgrade } = draft;
  const eligible = nodes.filter(({ eligibility }) => eligibility.kind === 'eligible');
  const forks = await loadKnownForks(db, request.chain_profile_id, upgrade.binary_name ?? '');
  const running = [...new Set(eligible.map(({ version }) => version))];
  const match = forkOfRelease(
    { version: upgrade.target_version ?? '', checksums: checksumsOf(upgrade), running },
    forks,
  );
  const timing = { height: request.start_at_height ?? null, plan: upgrade.fork?.plan ?? null };
  // A rollout with a height says which fork it is for, so a guess that it is for another does not count.
  const isDoubted = match?.evidence === 'unnamed' && timing.height !== null;
  const mustWait = match !== null && !isDoubted && !waitsForFork(timing, match.fork);
  if (mustWait && (await isEarly(db, draft, match.fork, eligible, id))) {
    return {
      problems: [{ field: 'upgrade_id', code: 'release_before_fork', message: refusal(draft, match) }],
      warnings: [],
    };
  }
  if (upgrade.fork !== undefined) {
    const past = await alreadyPast(db, upgrade.fork.height, eligible);
    return { problems: [], warnings: [...past, ...mismatches(draft, forks), ...(await leftOut(db, draft, nodes))] };
  }
  const unnamed = forks.filter((fork) => fork !== match?.fork && !hasNamedRelease(fork, running));
  const warnings = unnamed.map(
    (fork) => `The chain has ${knownForkText(fork)}, and nothing names its release. Make sure that this is not it.`,
  );
  return { problems: [], warnings };
}

/** Whether no node has come to the fork. Once one has, the rollout is needed, and a start gate holds the others. */
async function isEarly(
  db: Db,
  { request, upgrade }: RolloutDraft,
  fork: KnownFork,
  eligible: readonly PlannedNode[],
  id: string,
): Promise<boolean> {
  const chain = await db
    .selectFrom('chain_heights')
    .select('best_height')
    .where('chain_profile_id', '=', request.chain_profile_id)
    .executeTakeFirst();
  const ids = eligible.map((node) => node.id);
  const rollout = { id, binary_name: upgrade.binary_name ?? '', start_at_height: fork.height };
  const positions = await loadForkPositions(db, rollout, ids);
  return ids.every((nodeId) => isBeforeFork(fork, positions.get(nodeId), chain?.best_height ?? null));
}

function refusal({ upgrade }: RolloutDraft, { fork, evidence }: ForkMatch): string {
  const release = `${upgrade.binary_name} ${upgrade.target_version}`;
  const what = knownForkText(fork);
  const finding = {
    checksum: `${release} is the release for ${what}.`,
    version: `${release} is the release for ${what}.`,
    later_version: `${release} includes the release for ${what}.`,
    unnamed: `${release} may be the release for ${what}: it is more than a patch, and nothing names another.`,
  }[evidence];
  const field =
    fork.plan === null
      ? `halt_height: ${fork.height}`
      : `plan: ${JSON.stringify(fork.plan)}, height: ${fork.height ?? 'HEIGHT'}`;
  const otherwise =
    evidence === 'unnamed'
      ? "If it is not, name the fork's version with hoodctl upcoming announce."
      : `If that upgrade is no fork, run hoodctl upcoming dismiss ${fork.id.slice(0, 8)}.`;
  return `${finding} A node that gets it early stops working. Put "fork: { ${field} }" in its manifest, so that it is installed at the height. ${otherwise}`;
}

/** Agents wait for the plan by its name, and are made ready for the height. */
function mismatches({ upgrade: { fork } }: RolloutDraft, forks: readonly KnownFork[]): string[] {
  const plans = forks.filter(({ authority }) => authority === 'governance');
  const isIt = ({ plan, height }: KnownFork): boolean =>
    height === fork?.height && plan?.toLowerCase() === fork?.plan?.toLowerCase();
  if (fork === undefined || plans.length === 0 || plans.some(isIt)) return [];
  return [
    `The rollout is for ${forkText(fork)}, but the chain's governance has ${plans.map(knownForkText).join(' and ')}.`,
  ];
}

/** Nothing is left to wait for on a node that has crossed, and a fork has no batches. */
async function alreadyPast(db: Db, height: number, eligible: readonly PlannedNode[]): Promise<string[]> {
  const names = await namesPast(db, height, eligible);
  if (names.length === 0) return [];
  return [
    `${namesText(names)} ${names.length === 1 ? 'is' : 'are'} past height ${height}. Nodes that have crossed the fork are restarted at once and together. To upgrade them in batches, declare no fork.`,
  ];
}

/** A fork halts every node that runs the component, and a validator cannot cross it without its sentries. */
async function leftOut(db: Db, { request, upgrade }: RolloutDraft, nodes: readonly PlannedNode[]): Promise<string[]> {
  const { rows } = await sql<{ name: string }>`
    select n.name from nodes n
      join node_components c on c.node_id = n.id and c.binary_name = ${upgrade.binary_name}
     where n.chain_profile_id = ${request.chain_profile_id} and n.removed_at is null
       and n.state not in ('terminating', 'terminated') and coalesce(n.height, 0) <= ${upgrade.fork?.height}
       and n.id not in (select unnest(${nodes.map(({ id }) => id)}::uuid[]))
     order by n.name`.execute(db);
  if (rows.length === 0) return [];
  const names = rows.slice(0, MOST_NAMES).map(({ name }) => name);
  const more = rows.length > names.length ? ` and ${rows.length - names.length} more` : '';
  return [
    `This rollout leaves out ${names.join(', ')}${more}, which will halt at the fork. A client has one rollout at a time, so include every node type in this one.`,
  ];
}
