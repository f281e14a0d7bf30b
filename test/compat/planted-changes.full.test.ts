import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { findBreaks } from '../../tools/compat/find-breaks.ts';
import { type Interfaces, readInterfaces } from '../../tools/compat/interfaces.ts';
import { checkOutRelease, type ReleaseTree } from '../../tools/compat/release-tree.ts';
import { ADDITIONS, BREAKS, type Edit } from './planted-changes.ts';

const SLOW_MS = 180_000;
const trees: ReleaseTree[] = [];
let release: Interfaces;

/** Changes are planted in a copy of the release, so they never go stale as today's code changes. */
async function releaseWith(edits: readonly Edit[]): Promise<Interfaces> {
  const tree = await checkOutRelease('0.1.0');
  trees.push(tree);
  for (const edit of edits) edit(join(tree.root, 'packages'));
  return readInterfaces(tree.root);
}

beforeAll(async () => {
  release = await releaseWith([]);
}, SLOW_MS);
afterAll(() => {
  for (const tree of trees) tree.dispose();
}, SLOW_MS);

it('additions pass', { timeout: SLOW_MS }, async () => {
  const extended = await releaseWith(ADDITIONS);
  expect(await findBreaks(release, extended)).toEqual([]);
  const areas = (await findBreaks(extended, release)).map((line) => line.split(':')[0]);
  expect(new Set(areas), 'each addition was seen').toEqual(new Set(BREAKS.map(([line]) => line.split(':')[0])));
});

describe('a planted break is reported', () => {
  let found: string[];
  beforeAll(async () => {
    found = await findBreaks(release, await releaseWith(BREAKS.map(([, edit]) => edit)));
  }, SLOW_MS);

  it.each(BREAKS.map(([line]) => line))('%s', (line) => {
    const [area = '', ...rest] = line.split(': ');
    expect(found.filter((it) => it.startsWith(`${area}: `)).join('\n')).toContain(rest.join(': '));
  });
});
