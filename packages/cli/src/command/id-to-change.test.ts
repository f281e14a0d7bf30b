import { expect, it } from 'vitest';
import { runAgainst } from '../testing/cli-run.ts';

const NEWEST = { id: 'bbbb', chain_profile_id: 'osmosis', status: 'running', created_by: 'key:ann', ended_at: null };
const OTHER = { ...NEWEST, id: 'aaaa', chain_profile_id: 'gaia' };
const ENDED = { ...OTHER, status: 'completed', ended_at: '2025-12-31T23:00:00Z' };
const AUTOMATIC = { ...NEWEST, created_by: 'system:automatic-upgrades' };

/** Runs a command against a server that has only the list, and says whether it went on to the newest entry. */
async function run(line: string, items: object[], typed?: string) {
  const paths: string[] = [];
  const answer: typeof fetch = async (url) =>
    paths.push(String(url)) === 1 ? Response.json({ items }) : Response.json({ detail: 'gone' }, { status: 404 });
  const { err } = await runAgainst(answer, line.split(' '), typed);
  return { err, tookNewest: paths.some((path) => path.includes('/bbbb')) };
}

it.each([
  ['rollout cancel latest', [NEWEST, OTHER]],
  ['rollout force latest', [NEWEST, OTHER]],
  ['rollout override latest quorum/gaia --reason now', [NEWEST, OTHER]],
  ['group cancel latest', [NEWEST, OTHER]],
  ['rollout rollback latest', [AUTOMATIC, ENDED]],
  ['rollout cancel latest', [{ ...AUTOMATIC, chain_profile_id: 'gaia' }, ENDED]],
  ['rollout start latest', [NEWEST, OTHER].map((one) => ({ ...one, status: 'pending' }))],
])('%s is refused when another may be meant, and names both', async (line, items) => {
  expect(await run(line, items)).toEqual({ tookNewest: false, err: expect.stringMatching(/ambiguous.*bbbb.*aaaa/s) });
});

it.each([
  ['rollout status latest', [NEWEST, OTHER]],
  ['rollout cancel bb', [NEWEST, OTHER]],
  ['rollout cancel latest', [NEWEST, { ...OTHER, chain_profile_id: 'osmosis' }]],
  ['rollout rollback latest', [NEWEST, ENDED]],
  ['rollout rollback latest', [AUTOMATIC, { ...ENDED, ended_at: '2025-12-01T00:00:00Z' }]],
  ['rollout start latest', [{ ...NEWEST, status: 'pending' }, OTHER]],
])('%s takes the newest when no other may be meant', async (line, items) => {
  expect(await run(line, items)).toMatchObject({ tookNewest: true });
});

it('a person who has upgraded two chains today must say which one to roll back', async () => {
  expect(await run('rollout rollback latest', [NEWEST, ENDED], 'y')).toMatchObject({ tookNewest: false });
});
