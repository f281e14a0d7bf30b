import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { contentOf, type TreeEntry } from '../../tree/tree-entry.ts';
import { fateOf, type PathFacts } from './survey-directory.ts';

const file = (path: string, checksum: string): TreeEntry => ({ path, type: 'file', checksum, executable: false });
const content = fc.constantFrom('a', 'b', 'c');
const facts = fc
  .tuple(
    fc.constantFrom('conf/node.toml', 'lib/node.jar', 'node_key.json'),
    content,
    fc.option(content),
    fc.option(content),
    fc.boolean(),
    fc.boolean(),
  )
  .map(
    ([path, onDisk, shipped, incoming, isUnknown, isProtected]): PathFacts => ({
      onDisk: file(path, onDisk),
      shipped: shipped === null || isUnknown ? undefined : file(path, shipped),
      incoming: incoming === null ? undefined : file(path, incoming),
      isUnknown,
      isProtected,
    }),
  );
const always = (holds: (facts: PathFacts) => void) => fc.assert(fc.property(facts, holds), { seed: 20, numRuns: 500 });
const isOperators = ({ onDisk, shipped, incoming }: PathFacts) =>
  ![shipped, incoming].map(contentOf).includes(contentOf(onDisk));

it('never discards content that no release has', async () => {
  await always((path) => {
    if (isOperators(path)) expect(fateOf(path)).not.toBe('replace');
  });
});

it("always installs the release's libraries", async () => {
  await always((path) => {
    if (path.incoming?.path === 'lib/node.jar') expect(['replace', 'preserve']).toContain(fateOf(path));
  });
});

it("keeps the operator's keys and protected configs", async () => {
  await always((path) => {
    const isCovered =
      path.onDisk.path === 'node_key.json' || (path.isProtected && path.onDisk.path === 'conf/node.toml');
    if (isCovered && isOperators(path)) expect(fateOf(path)).toBe('keep');
  });
});
