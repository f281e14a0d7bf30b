import { expect, it } from 'vitest';
import { runWith } from '../testing/cli-run.ts';
import { planView, rolloutNodeView, rolloutView } from '../testing/sample-views.ts';

const PLAN = ['rollout', 'plan', '--chain=demo', '--type=validator', '--strategy=rolling'];

it('sends the start time and windows in the format of the API', async () => {
  const { requests } = await runWith(
    () => ({ body: planView() }),
    ...PLAN,
    '--start-at=2026-12-05T22:00:00+01:00',
    '--window=mon-fri 22:00-04:00 Europe/Berlin',
    '--window=sat,sun 00:00-00:00 UTC',
  );
  expect(requests[0]?.body).toMatchObject({
    start_at: '2026-12-05T21:00:00.000Z',
    windows: [
      {
        time_zone: 'Europe/Berlin',
        weekly: [{ days: ['mon', 'tue', 'wed', 'thu', 'fri'], from: '22:00', to: '04:00' }],
      },
      { time_zone: 'UTC', weekly: [{ days: ['sat', 'sun'], from: '00:00', to: '00:00' }] },
    ],
  });
});

it.each([
  ['--start-at=2026-12-05T22:00:00', 'It must be a time with its zone'],
  ['--start-at=tomorrow', 'It must be a time with its zone'],
  ['--window=22:00-04:00', 'It must be days, times and a time zone'],
])('%s is refused before anything is sent', async (flag, why) => {
  const { requests, err, code } = await runWith(() => ({ body: planView() }), ...PLAN, flag);
  expect(err).toContain(why);
  expect([code, requests]).toEqual([2, []]);
});

it('the status shows the start time and windows', async () => {
  const own = {
    start_at: '2026-12-05T21:00:00.000Z',
    windows: [
      { time_zone: 'UTC', weekly: [{ days: ['sat' as const], from: '10:00', to: '12:00' }], min_left_minutes: 0 },
    ],
  };
  const { out } = await runWith(() => ({ body: rolloutView(own) }), 'rollout', 'status', rolloutView().id);
  expect(out).toMatch(/^Starts at +2026-12-05 21:00:00 UTC$/m);
  expect(out).toMatch(/^Windows +sat 10:00-12:00 UTC$/m);
});

it('the status says what an agent waits for', async () => {
  const node = (node_name: string, note: string) => ({ ...rolloutNodeView({ node_name }), command: { note } });
  const items = [node('val-0', 'waiting: in Git, set the image'), node('val-1', 'downloaded 3 MB')];
  const answer = ({ path }: { path: string }) => ({ body: path.includes('/nodes?') ? { items } : rolloutView() });
  const { out } = await runWith(answer, 'rollout', 'status', rolloutView().id);
  expect(out).toContain('val-0 is waiting: in Git, set the image\n');
  expect(out).not.toContain('downloaded');
});
