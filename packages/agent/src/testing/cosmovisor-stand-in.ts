/**
 * A stand-in for Cosmovisor v1, for tests: `tsx cosmovisor-stand-in.ts run ARGS...`. It shares no code with the agent.
 * It reads DAEMON_HOME, DAEMON_NAME, DAEMON_RESTART_AFTER_UPGRADE, UNSAFE_SKIP_BACKUP and COSMOVISOR_DISABLE_RECASE.
 * Its backup lasts while the file `DAEMON_HOME/slow-backup` exists, and it logs to `DAEMON_HOME/events`. It does not
 * implement downloads, batches, custom scripts or the shutdown grace period.
 */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync, copyFileSync, cpSync, existsSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

interface Plan {
  readonly name: string;
  readonly height: number;
}

const POLL_MS = 300;
const { env } = process;
const home = env.DAEMON_HOME ?? '.';
const current = join(home, 'cosmovisor', 'current');
const planFile = join(home, 'data', 'upgrade-info.json');
const binaryIn = (directory: string): string => join(directory, 'bin', env.DAEMON_NAME ?? '');
let node: ChildProcess | null = null;

function note(event: string): void {
  appendFileSync(join(home, 'events'), `${event}\n`);
}

function fail(event: string): never {
  note(event);
  process.exit(1);
}

function readPlan(path: string): Plan | null {
  try {
    return JSON.parse(readFileSync(path, 'utf8')) as Plan;
  } catch {
    return null;
  }
}

/** No answer of `status` counts as "the height is reached". */
function duePlan(applied: Plan | null): Plan | null {
  const plan = readPlan(planFile);
  if (plan === null || plan.name.toLowerCase() === applied?.name.toLowerCase()) return null;
  const { stdout } = spawnSync(binaryIn(current), ['status'], { cwd: home, encoding: 'utf8' });
  const height = /"latest_block_height":"(\d+)"/.exec(stdout ?? '')?.[1];
  return height !== undefined && Number(height) < plan.height ? null : plan;
}

/** Runs the node until a plan is due; exits with the node when none is. */
async function runUntilPlan(args: readonly string[]): Promise<Plan> {
  const applied = readPlan(join(current, 'upgrade-info.json'));
  const child = spawn(binaryIn(current), args, { cwd: home, stdio: 'inherit' });
  node = child;
  const exited = once(child, 'exit');
  for (;;) {
    const hasExited = await Promise.race([exited.then(() => true), sleep(POLL_MS, false)]);
    const plan = child.exitCode === 0 ? null : duePlan(applied);
    if (plan === null && hasExited) process.exit(child.exitCode ?? 1);
    if (plan === null) continue;
    if (child.kill('SIGKILL')) note('kill');
    await exited;
    node = null;
    return plan;
  }
}

async function upgrade({ name }: Plan): Promise<void> {
  if (env.UNSAFE_SKIP_BACKUP !== 'true') {
    note('backup');
    while (existsSync(join(home, 'slow-backup'))) await sleep(50);
    cpSync(join(home, 'data'), join(home, 'data-backup'), { recursive: true });
    note('backup done');
  }
  const directory = encodeURIComponent(env.COSMOVISOR_DISABLE_RECASE === 'true' ? name : name.toLowerCase());
  if (!existsSync(binaryIn(join(home, 'cosmovisor', 'upgrades', directory)))) fail('binary not present');
  rmSync(current);
  await sleep(150); // Longer than in reality, so that the agent does meet the missing link.
  symlinkSync(join('upgrades', directory), current);
  copyFileSync(planFile, join(current, 'upgrade-info.json'));
  note('switch');
  const { status } = spawnSync(binaryIn(current), ['pre-upgrade'], { cwd: home });
  if (status !== 0 && status !== 1) fail('pre-upgrade failed');
}

for (const signal of ['SIGTERM', 'SIGQUIT'] as const) {
  process.on(signal, () => (node === null ? process.exit(1) : node.kill(signal)));
}
do {
  await upgrade(await runUntilPlan(process.argv.slice(3)));
} while (env.DAEMON_RESTART_AFTER_UPGRADE !== 'false');
