import { expect, it } from 'vitest';
import { runWith } from '../testing/cli-run.ts';
import { ROLLOUT_ID, reasonView, rolloutView } from '../testing/sample-views.ts';

const FORGED = '12:00:00   rollout      rollout completed';
const TEXT = `\u001b[2J\u001b[31mx\u009b2J\r\n${FORGED}`;
const reason = { ...reasonView('canceled_by_operator'), sentence: TEXT };
const rollout = rolloutView({
  target_version: TEXT,
  status_reason: reason,
  why: [{ ...reason, sentence: `${TEXT}.` }],
});
const event = {
  seq: 1,
  kind: 'rollout_control_ordered',
  severity: 'info',
  subject_type: 'rollout',
  subject_id: ROLLOUT_ID,
  occurred_at: '2026-01-01T00:00:00.000Z',
  actor: 'key:ci',
  reason,
  data: { control: 'cancel', reason: TEXT },
};

function answer({ path }) {
  if (path.includes('/events') || path.includes('/audit')) return { body: { items: [event], next_cursor: null } };
  if (path.includes('/cancel')) return { status: 409, body: { title: 'Conflict', status: 409, detail: TEXT } };
  return { body: path.includes(ROLLOUT_ID) ? rollout : { items: [rollout], next_cursor: null } };
}

it.each(
  [
    ['rollout', 'list'],
    ['rollout', 'status', ROLLOUT_ID],
    ['rollout', 'events', ROLLOUT_ID],
    ['rollout', 'cancel', ROLLOUT_ID],
    ['audit'],
  ].map((words) => [words]),
)('text from the server stays text in %j', async (words) => {
  const { out, err } = await runWith(answer, ...words);
  const shown = out + err;
  expect(shown).toContain('\\u001b[2Jx');
  expect([...shown].filter((character) => '\u001b\u009b\r'.includes(character))).toEqual([]);
  expect(shown.split('\n').filter((line) => line.startsWith(FORGED))).toEqual([]);
});

it('JSON output has the text as it is', async () => {
  const { out } = await runWith(answer, 'rollout', 'status', ROLLOUT_ID, '--output', 'json');
  expect(JSON.parse(out).target_version).toBe(TEXT);
});
