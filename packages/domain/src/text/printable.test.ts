import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { oneLine, oneLineIn, printable } from './printable.ts';

const anyText = fc.string({
  unit: fc.oneof(fc.string({ unit: 'binary-ascii', maxLength: 1 }), fc.constantFrom('\u009b', '\u202e', '\u2028', 'ü')),
});
const dangerous = (text) => [...text].filter((it) => it < ' ' || '\u007f\u009b\u202e\u2028'.includes(it));

test('no control character is left, except tabs and, between lines, newlines', async () => {
  await fc.assert(
    fc.property(anyText, (text) => {
      expect(dangerous(oneLine(text)).filter((it) => it !== '\t')).toEqual([]);
      expect(dangerous(printable(text)).filter((it) => it !== '\t' && it !== '\n')).toEqual([]);
      expect(printable(oneLine(text))).toBe(oneLine(text));
    }),
    { seed: 1, numRuns: 300 },
  );
});

test('ordinary text is unchanged, and the rest stays readable', () => {
  expect(oneLine('München, 東京 ✓ C:\\node')).toBe('München, 東京 ✓ C:\\node');
  expect(printable('a\r\nb\u001b[2J')).toBe('a\nb\\u001b[2J');
  expect(oneLineIn({ list: ['a\nb'], count: 1, none: null })).toEqual({ list: ['a\\nb'], count: 1, none: null });
});

test('colour codes are dropped, and what is left of a nested one cannot act', () => {
  expect(oneLine('\u001b[90m4:20AM\u001b[0m \u001b[1;38:5:1mERR\u001b[m')).toBe('4:20AM ERR');
  expect(oneLine('\u001b\u001b[0m[31m')).toBe('\\u001b[31m');
});

test('a diff keeps its lines, and the messages beside it do not', () => {
  expect(oneLineIn({ diff: '-a\n+b', notes: [{ message: 'a\nb' }] })).toEqual({
    diff: '-a\n+b',
    notes: [{ message: 'a\\nb' }],
  });
});
