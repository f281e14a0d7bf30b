import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { type ProbeValueRule, parseJsonPath, probeValueOf, selectJson } from './probe-value.ts';

const read = (result: unknown, rule: Partial<ProbeValueRule> = {}) =>
  probeValueOf({ path: 'result', type: 'number', ...rule }, { status: 206, body: { result } });

it.each([
  ['result.sync_info.height', ['result', 'sync_info', 'height']],
  ['.data[0].slot', ['data', 0, 'slot']],
  ['result.solana-core', ['result', 'solana-core']],
  ['result["a.b"][\'c d\']', ['result', 'a.b', 'c d']],
  ['[2]', [2]],
  ['.', []],
])('parses the path %s', (text, steps) => {
  expect(parseJsonPath(text)).toEqual(steps);
});

it.each(['', 'a..b', 'a.', 'a b', 'a[', 'a[-1]', 'a[x]', 'a[0]b', 'a.*'])('rejects the path "%s"', (text) => {
  expect(parseJsonPath(text)).toBeNull();
});

it('finds a value at any depth', async () => {
  const step = fc.oneof(fc.nat(3), fc.string({ unit: fc.constantFrom(...'ab. [0') }));
  await fc.assert(
    fc.property(fc.array(step, { minLength: 1 }), fc.integer(), (steps, value) => {
      const document = steps.reduceRight<unknown>(
        (inner, key) => (typeof key === 'number' ? [...Array(key).fill(0), inner] : { [key]: inner }),
        value,
      );
      const path = parseJsonPath(steps.map((key) => `[${JSON.stringify(key)}]`).join(''));
      expect(selectJson(document, path ?? [])).toEqual({ depth: steps.length, value });
    }),
    { seed: 1 },
  );
});

it('reads an integer in every notation that nodes use', async () => {
  await fc.assert(
    fc.property(fc.maxSafeNat(), (value) => {
      const hex = value.toString(16);
      for (const written of [value, String(value), `0x${hex}`, `0x00${hex.toUpperCase()}`]) {
        expect(read(written)).toEqual({ value });
      }
    }),
    { seed: 1 },
  );
});

it('gives a finite number or a problem for any response', async () => {
  const rule = fc.record({
    type: fc.constantFrom('number', 'flag', 'count'),
    path: fc.constantFrom('result', 'result.a'),
  });
  await fc.assert(
    fc.property(fc.jsonValue(), rule, (body, given) => {
      const result = read(body, given);
      expect('value' in result ? Number.isFinite(result.value) : result.problem !== '').toBe(true);
    }),
    { seed: 1 },
  );
});

it.each<[unknown, Partial<ProbeValueRule>, number]>([
  [true, {}, 1],
  [false, {}, 0],
  ['0.9999', {}, 0.9999],
  [false, { type: 'flag' }, 0],
  [{ currentBlock: '0x1' }, { type: 'flag' }, 1],
  [{ highestBlock: '0x10' }, { path: 'result.highestBlock', fallback: 0 }, 16],
  [false, { path: 'result.highestBlock', fallback: 0 }, 0],
  [['a', 'b'], { type: 'count' }, 2],
  ['ok', { equals: 'ok' }, 1],
  ['behind', { equals: 'ok' }, 0],
  [null, { type: 'status' }, 206],
])('reads %j with %j as %d', (result, rule, value) => {
  expect(read(result, rule)).toEqual({ value });
});

it.each<[unknown, Partial<ProbeValueRule>, string]>([
  [
    { blocks: 1, headers: 2 },
    { path: 'result.block' },
    'there is no result.block: result is an object with blocks, headers',
  ],
  [false, { path: 'result.highestBlock' }, 'there is no result.highestBlock: result is false'],
  [null, { type: 'flag' }, 'there is no result: the response is an object with result'],
  [[1], { path: 'result.length' }, 'there is no result.length: result is a list of 1'],
  [{}, { path: 'result.constructor' }, 'there is no result.constructor: result is an empty object'],
  [{ a: 1 }, {}, 'result is an object with a, not a number (use `type: flag` for a false-or-object answer)'],
  ['', { fallback: 0 }, 'result is "", not a number'],
  ['0x', {}, 'result is "0x", not a number'],
  ['12 blocks', {}, 'result is "12 blocks", not a number'],
  [7, { type: 'count' }, 'result is 7, not a list'],
  [7, { type: 'age' }, 'result is 7, and this agent does not know the type age'],
])('says why %j has no value for %j', (result, rule, problem) => {
  expect(read(result, rule)).toEqual({ problem });
});
