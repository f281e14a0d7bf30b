import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { instancesOutside } from './data-dir-fence.ts';

it('finds the interpreter of a second instance although its launcher cannot be read', async () => {
  const root = await mkdtemp(join(tmpdir(), 'hoodcloud-fence-'));
  onTestFinished(() => rm(root, { recursive: true }));
  await writeFile(join(root, 'app.cjs'), 'require("fs").openSync("db", "w"); console.log(); process.stdin.resume();');
  const other = spawn(process.execPath, [join(root, 'app.cjs')], { cwd: root });
  onTestFinished(() => void other.kill());
  await once(other.stdout, 'data');
  expect(await instancesOutside({ installPath: join(root, 'bin/app'), dataDir: root }, [])).toMatchObject([
    { pid: other.pid },
  ]);
});
