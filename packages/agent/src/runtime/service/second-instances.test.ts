import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { longTest } from '@hoodcloud/testkit/long-test';
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest';
import { readProcess } from '../../host/process-table.ts';
import { ProcessHost } from '../../testing/process-host.ts';
import { instancesOutside } from './data-dir-fence.ts';
import { SecondInstances } from './second-instances.ts';

vi.setConfig({ testTimeout: 120_000, hookTimeout: 120_000 });

let host: ProcessHost;
let files: { installPath: string; dataDir: string };
beforeAll(async () => {
  host = await ProcessHost.make();
  files = { installPath: join(host.folder, 'bin/node'), dataDir: join(host.folder, 'data') };
  for (const name of ['db', 'testnet/db']) await mkdir(join(files.dataDir, name), { recursive: true });
  for (const name of ['start', 'export']) await writeFile(join(files.dataDir, name), 'eval "$OPEN"; echo; read line');
});
afterAll(() => host.dispose());

/** Runs the node's binary, which is a shell, with a subcommand. */
async function run(command: string, OPEN: string) {
  const child = spawn(files.installPath, [command], { cwd: files.dataDir, env: { OPEN } });
  const end = async () =>
    void (child.exitCode === null && (await Promise.all([once(child, 'exit'), child.stdin.end()])));
  onTestFinished(end);
  await once(child.stdout, 'data');
  return { mainPid: child.pid ?? 0, nodeProcess: await readProcess(child.pid ?? 0), end };
}

const DATABASE = 'exec 3>>db/LOCK 4>>node.log';

it('reports a second instance until it exits, but not while it is young or the node is down', async () => {
  const [node, second] = [await run('start', DATABASE), await run('start', 'exec 3>>db/wal')];
  expect(await new SecondInstances(files, 600_000).beside([node])).toEqual([]);
  const watch = new SecondInstances(files, 0);
  expect(await watch.beside([{ mainPid: null }])).toEqual([]);
  expect(await watch.beside([node])).toEqual([`pid ${second.mainPid}`]);
  await second.end();
  expect(await watch.beside([node])).toEqual([]);
});

it('a search that fails does not take back what an earlier one found', async () => {
  const [node, second] = [await run('start', DATABASE), await run('start', 'exec 3>>db/wal')];
  const paths = { ...files };
  const watch = new SecondInstances(paths, 0);
  await watch.beside([node]);
  paths.dataDir = paths.installPath = '\0';
  expect(await watch.beside([node])).toEqual([`pid ${second.mainPid}`]);
});

it.each([
  ['a query that only reads', 'start', 'exec 3<db/LOCK'],
  ['another subcommand', 'export', DATABASE],
  ['a node whose data is in a subdirectory, with a log beside this one', 'start', 'exec 3>>testnet/db/LOCK 4>>b.log'],
])('%s is no second instance', async (_, command, open) => {
  const node = await run('start', DATABASE);
  await run(command, open);
  expect(await new SecondInstances(files, 0).beside([node])).toEqual([]);
});

it("nor are the node's workers and its other units", async () => {
  const units = [await run('start', `${DATABASE}; (echo; read line)`), await run('start', DATABASE)];
  expect(await new SecondInstances(files, 0).beside(units)).toEqual([]);
});

it('the fence does not count a worker that the node has forked since its processes were listed', async () => {
  const node = await run('start', `${DATABASE}; (echo; read line)`);
  expect(await instancesOutside(files, [node.nodeProcess])).toEqual([]);
  expect(await instancesOutside(files, [])).toHaveLength(2);
});

longTest('heartbeats report a second instance', async () => {
  const script = `cd ${files.dataDir}; ${DATABASE}; ${await host.file('node.sh')}`;
  await writeFile(join(host.folder, 'node.sh'), script);
  await host.startAgent();
  const second = await run('./start', DATABASE);
  const reported = () => host.gateway.all('heartbeat').at(-1)?.components[0]?.otherInstances;
  await expect.poll(reported, { timeout: 90_000, interval: 500 }).toEqual([`pid ${second.mainPid}`]);
  await second.end();
  await expect.poll(reported, { timeout: 15_000 }).toEqual([]);
});
