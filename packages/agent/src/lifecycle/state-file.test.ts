import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { expect, it, onTestFinished } from 'vitest';
import { stateFile } from './state-file.ts';

it('the last of overlapping writes is read throughout, and stays on the disk', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'hoodcloud-state-'));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  const path = join(dir, 'intent.json');
  const states = fc.array(fc.constantFrom('stopped', 'restart', 'run'), { minLength: 2, maxLength: 4 });
  const holds = async (values) => {
    await stateFile(path).write('stopped');
    const seen = await Promise.all(values.map((value) => stateFile(path).write(value).then(stateFile(path).read)));
    expect(new Set([...seen, JSON.parse(readFileSync(path, 'utf8'))])).toEqual(new Set([values.at(-1)]));
  };
  await fc.assert(fc.property(states, holds), { seed: 1, numRuns: 15 });
});
