import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { type Comparison, type Schema, schemaBreaks } from './schema-breaks.ts';

const breaks = (direction: Comparison['direction'], before: Schema, after: Schema) =>
  schemaBreaks(before, after, 'x', { direction, before, after });

const text: Schema = { type: 'string' };
const nullable: Schema = { anyOf: [text, { type: 'null' }] };
const oneOf = (...values: string[]): Schema => ({ ...text, enum: values });
const matching = (pattern: string): Schema => ({ ...text, pattern });
const object = (properties: Record<string, Schema>, ...required: string[]): Schema => ({
  type: 'object',
  properties,
  required,
});
const kind = (name: string, more: Record<string, Schema> = {}) => object({ kind: { ...text, const: name }, ...more });

it.each<[string, Schema, Schema, { input: boolean; output: boolean }]>([
  ['a new enum value', oneOf('a'), oneOf('a', 'b'), { input: false, output: false }],
  ['a removed enum value', oneOf('a', 'b'), oneOf('a'), { input: true, output: true }],
  ['text that becomes an enum', text, oneOf('a'), { input: true, output: false }],
  ['a value that becomes nullable', text, nullable, { input: false, output: true }],
  ['a value that is no longer nullable', nullable, text, { input: true, output: false }],
  ['an integer that becomes a number', { type: 'integer' }, { type: 'number' }, { input: false, output: true }],
  ['a new optional field', object({}), object({ a: text }), { input: false, output: false }],
  ['a new required field', object({}), object({ a: text }, 'a'), { input: true, output: false }],
  ['a field that becomes optional', object({ a: text }, 'a'), object({ a: text }), { input: false, output: true }],
  ['a lower limit', { ...text, maxLength: 9 }, { ...text, maxLength: 8 }, { input: true, output: false }],
  ['a wider pattern', matching('^[a-z]+$'), matching('^[A-Za-z]+$'), { input: false, output: false }],
  ['a narrower pattern', matching('^[a-z_]+$'), matching('^[a-z]+$'), { input: true, output: false }],
  [
    'a narrower pattern with a lookahead',
    matching('^(?!\\.)[a-z.]+$'),
    matching('^[a-z]+$'),
    { input: true, output: false },
  ],
  ['a first pattern', text, matching('^\\w+$'), { input: true, output: false }],
  ['another default', { ...text, default: 'a' }, { ...text, default: 'b' }, { input: true, output: false }],
  [
    'another item type',
    { type: 'array', items: text },
    { type: 'array', items: { type: 'number' } },
    { input: true, output: true },
  ],
  [
    'a new member of a union',
    { oneOf: [kind('a')] },
    { oneOf: [kind('b'), kind('a')] },
    { input: false, output: false },
  ],
  ['a removed member of a union', { oneOf: [kind('a'), kind('b')] }, kind('a'), { input: true, output: true }],
  [
    'a field removed in one member',
    { oneOf: [kind('a', { f: text }), kind('b', { f: text })] },
    { oneOf: [kind('a'), kind('b', { f: text })] },
    { input: true, output: true },
  ],
])('%s', (_, before, after, expected) => {
  const input = breaks('input', before, after).length > 0;
  expect({ input, output: breaks('output', before, after).length > 0 }).toEqual(expected);
});

it('a recursive schema is compared once', () => {
  const tree = (name: Schema) => object({ name, children: { type: 'array', items: { $ref: '#' } } });
  expect(breaks('output', tree(text), tree(nullable))).toContain('x.name may now be null');
});

it('an unchanged schema passes, and a field removed at any depth is named', async () => {
  const wrappers = fc.array(
    fc.constantFrom<(inner: Schema) => Schema>(
      (inner) => object({ inner }, 'inner'),
      (inner) => ({ type: 'array', items: inner }),
      (inner) => ({ anyOf: [inner, { type: 'null' }] }),
      (inner) => ({ type: 'object', additionalProperties: inner }),
    ),
    { maxLength: 6 },
  );
  const property = fc.property(wrappers, fc.constantFrom('input', 'output'), (steps, direction) => {
    const nest = (leaf: Schema) => steps.reduce((inner, wrap) => wrap(inner), leaf);
    const before = nest(object({ kept: text, gone: text }));
    expect(breaks(direction, before, before)).toEqual([]);
    expect(breaks(direction, before, nest(object({ kept: text })))).toEqual([
      expect.stringMatching(/\.gone was removed$/),
    ]);
  });
  await fc.assert(property, { seed: 18 });
});
