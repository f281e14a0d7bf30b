import { expect, it } from 'vitest';
import { schemaTable } from './schema-table.ts';

it('lists nested fields with their type, default and description', () => {
  const at = { type: 'string', enum: ['a', 'b'], description: 'a | b' };
  const tries = { type: 'integer', minimum: 0, maximum: Number.MAX_SAFE_INTEGER, default: 0 };
  const rows = schemaTable({
    properties: {
      hooks: { type: 'array', default: [], items: { type: 'object', properties: { at }, required: ['at'] } },
      binaries: { type: 'object', additionalProperties: { type: 'object', properties: { tries } } },
    },
  });
  expect(rows.split('\n').slice(2)).toEqual([
    '| `hooks` | list of objects | `[]` |  |',
    '| `hooks[].at` | `a`, `b` | required | a \\| b |',
    '| `binaries` | map of objects |  |  |',
    '| `binaries.*.tries` | integer, ≥ 0 | `0` |  |',
  ]);
});
