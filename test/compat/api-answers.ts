import type { Page } from '@hoodcloud/contracts/common/fields';
import { lostValues } from '../../tools/compat/differences.ts';
import type { Release } from '../../tools/compat/release-tree.ts';
import type { Hoodctl } from '../e2e/stack/hoodctl.ts';

/** Maps an API path to its response. */
export type Answers = Record<string, unknown>;

/** Fields that change while a fleet runs. They must still be there, with any value. */
const LIVE = new Set([
  ...['last_heartbeat_at', 'last_used_at', 'clock_skew_ms', 'memory_bytes'],
  'next_after', // may grow with new events, which `lostAnswers` checks
  ...['height', 'best_height', 'height_grew_at', 'best', 'left', 'eta', 'until'],
  ...['height_confirmed', 'lag_blocks'], // measured again with every new block
  ...['chain_height', 'current_height', 'expected_at'],
]);

/** The height of the staged rollouts. It is the only height that is stored rather than measured. */
export const FORK_HEIGHT = 100_000;

/** Reads everything that the release's API has stored. */
export async function readAnswers(api: Hoodctl, release: Release): Promise<Answers> {
  const paths = ['/events?limit=1000', '/audit', '/policies', '/api-keys', '/identity', '/nodes/summary'];
  const each = async (collection: string, more: (id: string) => string[] | Promise<string[]>) => {
    paths.push(collection);
    for (const item of (await api.get<Page<Record<string, string>>>(collection)).items) {
      const path = `${collection}/${item.id ?? item.chain_profile_id}`;
      paths.push(path, ...(await more(path)).map((suffix) => `${path}/${suffix}`));
    }
  };
  await each('/rollouts', async (path) => {
    const { items } = await api.get<Page<{ node_id: string }>>(`${path}/nodes`);
    return ['nodes', 'batches', 'overrides', ...items.map(({ node_id }) => `nodes/${node_id}/logs`)];
  });
  await each('/nodes', () => ['upgrades']);
  await each('/chains', () => (release === '0.1.0' ? ['manifests'] : ['manifests', 'files']));
  if (release !== '0.1.0') await each('/upcoming-upgrades', () => []);
  await each('/incidents', () => []);
  await each('/rollout-plans', () => []);
  return Object.fromEntries(await Promise.all(paths.map(async (path) => [path, await api.get(path)])));
}

/** Repeats each request of `before`. @returns one line for each field that is missing or has changed */
export async function lostAnswers(before: Answers, api: Hoodctl): Promise<string[]> {
  const lost: string[] = [];
  for (const [path, answer] of Object.entries(before)) {
    const now = await api.get(path);
    lost.push(...lostValues(comparable(answer), comparable(now), path));
    if (cursorOf(now) < cursorOf(answer)) lost.push(`${path}: next_after went back to ${cursorOf(now)}`);
  }
  return lost;
}

function cursorOf(answer: unknown): number {
  return Number((answer as { next_after?: number | null }).next_after ?? 0);
}

function comparable(answer: unknown): unknown {
  return JSON.parse(JSON.stringify(answer), (key, value) => {
    if (LIVE.has(key) && value !== FORK_HEIGHT) return 'any value';
    // A calendar entry is revised when it gains a field.
    if (value?.announcements && value.revision) return { ...value, revision: 'any value', updated_at: 'any value' };
    // Messages are rendered from a code and its parameters, which are compared. Their wording may improve.
    if (key === 'sentence' && typeof value === 'string') return /^[^{}]+$/.test(value) ? 'a complete message' : value;
    // 0.2.0 judged a fork by the nodes of its rollout alone. Nothing of that judgement is stored.
    if (key === 'fork' && value?.verdict)
      return { ...value, verdict: 'any value', stages: 'any value', nodes: 'any value' };
    // For the same reason, its calendar did not report a node that the rollout leaves out, and that will halt.
    if (key === 'problems' && Array.isArray(value)) return value.filter((one) => one?.code !== 'nodes_not_ready');
    // The restart itself is an outage, which a waiting rollout lists among its reasons for a while.
    if (Array.isArray(value) && key !== 'items') return value.filter((one) => one?.code !== 'agent_reconnecting');
    // Lists grow, at either end.
    if (key === 'items')
      return Object.fromEntries(
        value.map((item: Record<string, unknown>, index: number) => [item.seq ?? item.id ?? index, item]),
      );
    return value;
  });
}
