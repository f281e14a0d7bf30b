import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { parse } from 'yaml';
import { renderOutput } from './output.ts';

const text = fc.string({
  unit: fc.constantFrom(...'a :"\\\n\r\t\u001b\u007f\u0085\u009b\u009d\u200f\u202e\u2028\u2066'),
});

it.each([
  ['json', JSON.parse],
  ['yaml', parse],
])('%s output keeps every value and cannot act on a terminal', async (format, read) => {
  const property = fc.property(text, (title) => {
    const shown = renderOutput(format, { items: [{ title }] }, () => '');
    expect(shown.replace(/[\n\t]/g, '')).not.toMatch(/[\p{Cc}\p{Bidi_Control}\u2028]/u);
    expect(read(shown)).toEqual({ items: [{ title }] });
  });
  await fc.assert(property, { seed: 1, numRuns: 60 });
});
