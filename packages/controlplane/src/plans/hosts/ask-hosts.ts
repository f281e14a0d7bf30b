import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { fromBinary } from '@bufbuild/protobuf';
import type { UncheckedReason } from '@hoodcloud/contracts/http/host-checks';
import { type PreflightResult, PreflightResultSchema } from '@hoodcloud/contracts/wire/agent-v1';
import { sql } from 'kysely';
import {
  closePreflight,
  isPreflightOpen,
  openPreflight,
  type PreflightCommand,
} from '../../commands/preflight-store.ts';
import type { Db } from '../../db/database.ts';
import type { PreparedRollout, RolloutSources } from '../../rollouts/create/prepare-rollout.ts';
import type { PlannedNode } from '../../rollouts/create/survey-fleet.ts';
import { preflightCommands } from './preflight-commands.ts';

/** How long a plan waits for the slowest host. */
const HOST_WAIT_MS = 10_000;
const POLL_MS = 50;

/** The rules about the checksum and the image reference, without which there is no command to check. */
const ARTIFACT_RULES: readonly unknown[] = [1, 2, 3];

/** A host's result, or why there is none. */
export type HostAnswer = PreflightResult | UncheckedReason;

/**
 * Has the host of every planned node run the checks of the upgrade. Call it outside a transaction.
 * @param mayCreate whether the caller may create rollouts. If not, only a manifest's upgrade is sent, so that a
 * read-only caller cannot read files of its choice on the hosts
 * @returns an answer for each of the nodes, by id
 */
export async function askHosts(
  db: Db,
  sources: RolloutSources,
  prepared: PreparedRollout,
  nodes: readonly PlannedNode[],
  mayCreate: boolean,
): Promise<Map<string, HostAnswer>> {
  const forAll = whyAskNobody(prepared, mayCreate);
  if (forAll !== null) return new Map(nodes.map(({ id }) => [id, forAll]));
  return askReachable(db, sources, nodes, (asked) => preflightCommands(db, sources.targets, prepared, asked));
}

/**
 * Sends each host that can answer its command, and waits for the answers. Call it outside a transaction.
 * @returns an answer for each of the nodes, by id
 */
export async function askReachable(
  db: Db,
  sources: RolloutSources,
  nodes: readonly Pick<PlannedNode, 'id' | 'online'>[],
  commandsFor: (asked: { preflightId: string; nodeIds: readonly string[] }) => Promise<PreflightCommand[]>,
): Promise<Map<string, HostAnswer>> {
  const unasked = await unreachableNodes(db, nodes);
  const asked = nodes.filter(({ id }) => !unasked.has(id)).map(({ id }) => id);
  if (asked.length === 0) return unasked;
  const preflightId = randomUUID();
  const commands = await commandsFor({ preflightId, nodeIds: asked });
  const results = await collect(db, preflightId, commands, sources.plans.hostWaitMs ?? HOST_WAIT_MS);
  return new Map<string, HostAnswer>([...unasked, ...asked.map((id) => [id, answerOf(results.get(id))] as const)]);
}

function whyAskNobody({ draft, violations }: PreparedRollout, mayCreate: boolean): UncheckedReason | null {
  if (violations.some(({ rule, code }) => ARTIFACT_RULES.includes(rule) || code === 'missing'))
    return 'invalid_request';
  // A command with oversized configs would end the agent's stream.
  if (violations.some(({ field }) => field.startsWith('config_changes'))) return 'invalid_request';
  return draft.request.upgrade_id === undefined && !mayCreate ? 'not_allowed' : null;
}

/** The nodes that cannot be asked, with the reason. */
async function unreachableNodes(
  db: Db,
  nodes: readonly Pick<PlannedNode, 'id' | 'online'>[],
): Promise<Map<string, UncheckedReason>> {
  const rows = await db
    .selectFrom('nodes as n')
    .where('n.id', '=', sql<string>`any(${nodes.map(({ id }) => id)}::uuid[])`)
    .select(['n.id', sql<boolean>`'preflight' = any(n.agent_capabilities)`.as('is_able')])
    .where(sql<boolean>`exists (select from agent_sessions s where s.node_id = n.id and s.ended_at is null)`)
    .execute();
  const connected = new Map(rows.map(({ id, is_able }) => [id, is_able]));
  const unreachable = new Map<string, UncheckedReason>();
  for (const { id, online } of nodes) {
    if (!online || !connected.has(id)) unreachable.set(id, 'offline');
    else if (!connected.get(id)) unreachable.set(id, 'agent_outdated');
  }
  return unreachable;
}

async function collect(
  db: Db,
  preflightId: string,
  commands: readonly PreflightCommand[],
  waitMs: number,
): Promise<Map<string, Buffer>> {
  await openPreflight(db, preflightId, commands, waitMs);
  const deadline = performance.now() + waitMs;
  do await sleep(POLL_MS);
  while (performance.now() < deadline && (await isPreflightOpen(db, preflightId)));
  return closePreflight(db, preflightId);
}

function answerOf(encoded: Buffer | undefined): HostAnswer {
  if (encoded === undefined) return 'no_answer';
  const result = fromBinary(PreflightResultSchema, encoded);
  return result.busy ? 'busy' : result;
}
