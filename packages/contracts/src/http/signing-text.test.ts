import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import type { SigningView, ValidatorView } from './signing.ts';
import { missableText, missedShareText, missedText, signingGrids } from './signing-text.ts';

function validator(turns: string, last_turn: number, differs: Partial<SigningView> = {}): ValidatorView {
  const known = { status: 'signing', summary: '', unit: 'block', identity: null, keys: 1, missable_blocks: 9 } as const;
  return {
    node_id: '',
    node_name: '',
    chain_profile_id: 'a',
    rollout_status: null,
    signing: { ...known, turns, last_turn, ...differs },
  };
}

const drawn = (...all: ValidatorView[]) =>
  signingGrids(all, 4).map(({ rows }) => rows.map(({ cells }) => cells.join('')));

it('puts the same height in each column, whenever each validator reported', async () => {
  const markAt = (height: number) => 'SMPNF'.charAt(height % 5);
  await fc.assert(
    fc.property(
      fc.array(fc.tuple(fc.integer({ min: 200, max: 290 }), fc.integer({ min: 1, max: 100 })), { minLength: 1 }),
      (reports) => {
        const all = reports.map(([last, length]) =>
          validator(Array.from({ length }, (_, at) => markAt(last - length + 1 + at)).join(''), last),
        );
        const end = Math.max(...reports.map(([last]) => last));
        const heights = Array.from({ length: 50 }, (_, column) => end - 49 + column);
        expect(signingGrids(all, 50)[0]?.rows.map(({ cells }) => cells)).toEqual(
          reports.map(([last, length]) => heights.map((at) => (at <= last && at > last - length ? markAt(at) : ' '))),
        );
      },
    ),
    { seed: 1 },
  );
});

it('is not moved by one validator far ahead, or by several that went offline long ago', () => {
  expect(drawn(validator('SM', 9), validator('SS', 10), validator('SS', 9999))).toEqual([[' SM ', '  SS', '    ']]);
  const offline = validator('SS', 5, { status: 'unknown' });
  expect(drawn(offline, offline, validator('SM', 900))).toEqual([['    ', '    ', '  SM']]);
});

it('aligns neither different units nor checks, and shows a mark that it does not know as unread', () => {
  const checks = [validator('SM', 7, { unit: 'check' }), validator('S<', 9, { unit: 'check' })];
  expect(drawn(validator('S', 8), ...checks)).toEqual([['   S'], ['  SM', '  S?']]);
});

it('claims no figure that is unknown or out of date', () => {
  expect(missedShareText(validator('SM?-NF', 9).signing)).toBe('1 of 4, 1 in part, 1 unknown');
  expect(missedShareText({ turns: 'SMS', status: 'not_signing' })).toBe('1 of 3, then unknown');
  expect(missedShareText(validator('??', 9).signing)).toBe('2 unknown');
  expect(missableText(validator('S', 9, { status: 'unknown' }).signing)).toBeNull();
  expect([0, 1].map((count) => missedText({ count, unit: 'block', at_least: true }))).toEqual([
    'unknown',
    'at least 1 block',
  ]);
});
