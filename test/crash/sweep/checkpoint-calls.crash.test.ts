import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Checkpoints } from '@hoodcloud/agent/checkpoint/checkpoints';
import { runCommand } from '@hoodcloud/agent/host/run-command';
import {
  manifestRecord,
  NEVER,
  signState,
  takeCheckpoint,
  treeOf,
  writeFiles,
} from '@hoodcloud/agent/testing/chain-data';
import { bundledProgram } from '@hoodcloud/testkit/bundled-program';
import { byRun } from '@hoodcloud/testkit/full-run';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { diskChangeOf, MUTATING_CALLS } from './disk-change.ts';
import { callSites, everyHarm, type HarmedCall, nameOfHarm, straceArguments } from './injection.ts';
import { parseStraceLog, type SystemCall } from './strace-log.ts';

const DRIVER = fileURLToPath(new URL('../../../packages/agent/src/testing/drive-checkpoint.ts', import.meta.url));
/** One of this many harms is done. */
const NTH = process.env.HOODCLOUD_CRASH === 'all' ? 1 : byRun({ sample: 13, full: 1 });
const STATE = 'db/priv_validator_state.json';
const OPERATIONS = ['take', 'restore', 'revert'] as const;
type Operation = (typeof OPERATIONS)[number];

const root = mkdtempSync(join(tmpdir(), 'hoodcloud-checkpoint-calls-'));
const [home, stateDir, log] = [join(root, 'home'), join(root, 'state'), join(root, 'strace.log')];
const opened = () => new Checkpoints({ stateDir, dataDir: home, minFreeGb: 0 });
const data = () => ({ ...treeOf(home), [STATE]: undefined });
const signing = () => [readFileSync(join(home, STATE), 'utf8'), statSync(join(home, STATE)).ctimeMs];

beforeAll(async () => writeFileSync(join(root, 'drive.mjs'), await bundledProgram(DRIVER)));
afterAll(() => rmSync(root, { recursive: true }));

/** Goes through a checkpoint's life, with one operation first run under `strace` and then repeated. */
async function liveThrough(harmed: Operation, strace: readonly string[]): Promise<string> {
  const drive = async (operation: Operation) => {
    if (operation !== harmed) return;
    const args = ['-qq', '-o', log, ...strace, process.execPath, 'drive.mjs', root, operation];
    await runCommand(
      { program: 'strace', args, cwd: root, env: { ...process.env, UV_THREADPOOL_SIZE: '1' }, timeoutMs: 120_000 },
      NEVER,
    );
  };
  for (const path of [home, stateDir]) rmSync(path, { recursive: true, force: true });
  writeFiles(home, {
    'db/1.ldb': 'one',
    'db/MANIFEST-0': manifestRecord(2),
    'db/CURRENT': 'old',
    'v1/2.ldb': 'two',
    [STATE]: signState(1),
  });
  const old = data();
  await drive('take');
  if (await opened().find('a')) await opened().take('a', NEVER);
  else await takeCheckpoint(opened(), 'a');
  rmSync(join(home, 'v1'), { recursive: true });
  writeFiles(home, { 'db/CURRENT': 'new', 'v2/3.ldb': 'three', [STATE]: signState(2) });
  const [migrated, signed] = [data(), signing()];
  await drive('restore');
  expect(await opened().obstacle('a')).toBeNull();
  await opened().restore('a', harmed === 'revert' ? 'rollback' : undefined);
  expect([data(), signing()], strace.join(' ')).toEqual([old, signed]);
  if (harmed === 'revert') {
    await drive('revert');
    await opened().revert('a', 'rollback');
    expect([data(), signing(), await opened().obstacle('a')], strace.join(' ')).toEqual([migrated, signed, null]);
  }
  return readFileSync(log, 'utf8');
}

/** A path through /proc differs in each run, so the main thread's calls on such paths are found by their number. */
function harmsOf(calls: readonly SystemCall[]): (HarmedCall & { strace: string[] })[] {
  const own = calls.filter(({ thread }) => thread === calls[0]?.thread);
  const pinned = own.flatMap((call) => {
    const change = diskChangeOf(call);
    const nth = own.filter(({ name }) => name === call.name).indexOf(call) + 1;
    return change?.path.startsWith('/proc/') ? [{ ...change, nth }] : [];
  });
  const named = callSites(calls, (path) => path.startsWith(root) && !path.includes('#'));
  return [
    ...everyHarm(pinned).map((one) => ({ ...one, strace: straceArguments(one.site, one.harm).slice(2) })),
    ...everyHarm(named).map((one) => ({ ...one, strace: ['-f', ...straceArguments(one.site, one.harm)] })),
  ];
}

it.each(OPERATIONS)('a %s may be killed or refused at any system call', { timeout: 7_200_000 }, async (operation) => {
  const calls = parseStraceLog(await liveThrough(operation, ['-f', '-y', '-s', '0', '-e', `trace=${MUTATING_CALLS}`]));
  const harms = harmsOf(calls).filter((_, index) => index % NTH === 0);
  const missed = [];
  for (const harm of harms) {
    if (!/\(INJECTED\)|killed by SIGKILL/.test(await liveThrough(operation, harm.strace)))
      missed.push(nameOfHarm(harm));
  }
  console.log(`${operation}: ${harms.length - missed.length} of ${harms.length} harms were done`, missed);
  // `strace` cannot aim at a name that `cp` or `rm` gives relative to a directory.
  expect(missed.length).toBeLessThan(harms.length / 2);
});
