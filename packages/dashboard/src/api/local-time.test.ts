import { afterEach, expect, it, vi } from 'vitest';
import { localClock, localTimes, parseResponse } from './local-time.ts';

const TIME = '2026-12-05T21:00:00.238Z';
const setOffset = (minutes: number) => vi.spyOn(Date.prototype, 'getTimezoneOffset').mockReturnValue(-minutes);

afterEach(() => {
  vi.restoreAllMocks();
});

it.each([
  [0, '2026-12-05 21:00:00 UTC'],
  [60, '2026-12-05 22:00:00 +01'],
  [-300, '2026-12-05 16:00:00 -05'],
  [330, '2026-12-06 02:30:00 +0530'],
])('shows a time at an offset of %i minutes', (offset, local) => {
  setOffset(offset);
  expect(localTimes(`Frozen until ${TIME}.`)).toBe(`Frozen until ${local}.`);
  expect(localClock(TIME)).toBe(local.slice(11, 19));
});

it('rewrites the messages of a response, but not its timestamps or logs', () => {
  setOffset(60);
  const data = { created_at: TIME, lines: [`${TIME} panic`] };
  expect(parseResponse(JSON.stringify({ ...data, why: [{ sentence: `Until ${TIME}.` }], warnings: [TIME] }))).toEqual({
    ...data,
    why: [{ sentence: 'Until 2026-12-05 22:00:00 +01.' }],
    warnings: ['2026-12-05 22:00:00 +01'],
  });
});

it("shows a node's messages and log without colour codes or lines of their own", () => {
  const text = '\u001b[31mERR\u001b[0m\nall good';
  expect(parseResponse(JSON.stringify({ message: text, lines: [text] }))).toEqual({
    message: 'ERR\\nall good',
    lines: ['ERR\\nall good'],
  });
});
