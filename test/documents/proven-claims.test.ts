import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { ROOT } from './documents.ts';

/**
 * Each list item and table row of these sections links to a test, as `[test][NAME]`. The page ends with a line
 * `[NAME]: ../FILE "TITLE"` for each.
 */
const SECTIONS = [
  ['guarantees.md', 'Guarantees'],
  ['security.md', 'What controls the code that runs'],
  ['security.md', 'What an attacker gains'],
  ['security.md', 'Secrets'],
] as const;

const LIST_ITEM_OR_ROW = /^- .*(\n {2}.*)*|^\| .*$(?!\n\|-)/gm;

function problemsIn(page: string, heading: string): string[] {
  const section = page.split(/^## /m).find((text) => text.startsWith(`${heading}\n`));
  const claims = section?.match(LIST_ITEM_OR_ROW) ?? [];
  if (claims.length === 0) return [`no claims under "${heading}"`];
  return claims.flatMap((claim) => {
    const names = [...claim.matchAll(/\]\[([\w-]+)\]/g)].map(([, name = '']) => name);
    return names.length === 0 ? [`no test for: ${claim}`] : names.flatMap((name) => whyMissing(page, name) ?? []);
  });
}

function whyMissing(page: string, name: string): string | null {
  const [, file, title] = new RegExp(String.raw`^\[${name}\]: \.\./(\S+\.ts) "(.+)"$`, 'm').exec(page) ?? [];
  if (file === undefined || title === undefined) return `[${name}] names no file and title`;
  if (!existsSync(join(ROOT, file))) return `${file} is gone`;
  return readFileSync(join(ROOT, file), 'utf8').includes(title) ? null : `${file} has no test "${title}"`;
}

it.each(SECTIONS)('each claim of %s under "%s" links to a test that exists', (name, heading) => {
  expect(problemsIn(readFileSync(join(ROOT, 'docs', name), 'utf8'), heading)).toEqual([]);
});

it('a claim without a test, a removed test and a renamed section are found', () => {
  const page = `## Claims
- It is safe.
- It is fast
  ([test][a], [test][b], [test][c]).

| Claim |
|---|
| It is small |

[a]: ../test/gone.test.ts "is fast"
[b]: ../test/documents/runbooks.test.ts "is fast"`;
  expect(problemsIn(page, 'Claims')).toEqual([
    'no test for: - It is safe.',
    'test/gone.test.ts is gone',
    'test/documents/runbooks.test.ts has no test "is fast"',
    '[c] names no file and title',
    'no test for: | It is small |',
  ]);
  expect(problemsIn(page, 'Promises')).toEqual(['no claims under "Promises"']);
});
