import { expect, it } from 'vitest';
import { runWith } from '../testing/cli-run.ts';
import { ROLLOUT_ID, rolloutView } from '../testing/sample-views.ts';
import { localClock, localTimes } from './local-time.ts';
import { renderTable } from './table.ts';

const TIME = '2026-12-05T21:00:00.238Z';

it.each([
  ['UTC', '2026-12-05 21:00:00 UTC'],
  ['Europe/Berlin', '2026-12-05 22:00:00 +01'],
  ['America/New_York', '2026-12-05 16:00:00 -05'],
  ['Asia/Kolkata', '2026-12-06 02:30:00 +0530'],
])('shows a time in %s', (zone, local) => {
  expect(localTimes(`Frozen until ${TIME}.`, zone)).toBe(`Frozen until ${local}.`);
  expect(localClock(TIME, zone)).toBe(local.slice(11, 19));
});

it('uses the offset that applies at that time', () => {
  expect(localTimes('2026-07-05T21:00:00.000Z', 'Europe/Berlin')).toBe('2026-07-05 23:00:00 +02');
});

it.each(['UTC', 'Asia/Kolkata'])('keeps the columns of a table aligned in %s', (zone) => {
  const table = renderTable(['valid', 'actor'], [[`until ${TIME}`, 'anna']]);
  const [head = '', row = ''] = localTimes(table, zone).split('\n');
  expect(row).not.toContain(TIME);
  expect(row.indexOf('anna')).toBe(head.indexOf('ACTOR'));
});

it('leaves diffs, quoted values and invalid dates unchanged, but not a list of errors', () => {
  const text = `  +genesis_time = ${TIME}\nfrom: "${TIME}"\n2026-13-45T21:00:00.000Z\n`;
  expect(localTimes(text, 'UTC')).toBe(text);
  expect(localTimes(`  - until ${TIME}`, 'UTC')).toBe('  - until 2026-12-05 21:00:00 UTC');
});

it('leaves JSON output and node logs unchanged', async () => {
  const answer = () => ({ body: rolloutView({ start_at: TIME }) });
  const json = await runWith(answer, 'rollout', 'status', ROLLOUT_ID, '--output', 'json');
  expect(JSON.parse(json.out).start_at).toBe(TIME);
  const body = { node_name: 'a', lines: [`${TIME} panic`] };
  expect((await runWith(() => ({ body }), 'rollout', 'logs', ROLLOUT_ID, ROLLOUT_ID)).out).toBe(`${TIME} panic\n`);
});
