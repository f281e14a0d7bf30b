import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { needsKeyCheck, storeCredential } from './agent-credential.ts';

it.each([
  ['joins now', null, true],
  ['had joined under an earlier release', '{"nodeId":"a","credential":"old"}', false],
])(
  'keeps the rule for unchecked keys of a node that %s when its credential is replaced',
  async (_, stored, expected) => {
    const folder = await mkdtemp(join(tmpdir(), 'credential-'));
    onTestFinished(() => rm(folder, { recursive: true }));
    if (stored) await writeFile(join(folder, 'credential.json'), stored);
    for (const credential of ['first', 'second'])
      await storeCredential(folder, { nodeId: 'a', nodeName: 'a', credential });
    expect(await needsKeyCheck(folder)).toBe(expected);
  },
);
