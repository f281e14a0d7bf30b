/**
 * A stand-in for Cosmovisor v1.7, for tests: `tsx cosmovisor-stand-in.ts run ARGS...`. It follows Cosmovisor's
 * `args.go`, `scanner.go` and `process.go`, and shares no code with the agent. With STAND_IN_VERSION=1.5 it takes a
 * failing `status` for "the height is reached", as that version did. Its backup lasts while the file
 * `DAEMON_HOME/slow-backup` exists, and it logs to `DAEMON_HOME/events`. It has no downloads and no custom script, and
 * takes durations only in seconds.
 */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync, cpSync, existsSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

interface Plan {
  readonly name: string;
  readonly height: number;
}

const args = process.argv.slice(3);
const env = settings();
const pollMs = 1000 * Number.parseFloat(env.DAEMON_POLL_INTERVAL ?? '0.3');
const graceMs = 1000 * Number.parseFloat(env.DAEMON_SHUTDOWN_GRACE ?? '0');
const home = env.DAEMON_HOME ?? '.';
const current = join(home, 'cosmovisor', 'current');
const planFile = join(home, 'data', 'upgrade-info.json');
const binaryIn = (directory: string): string => join(directory, 'bin', env.DAEMON_NAME ?? '');
let node: ChildProcess | null = null;

/** A file counts only if the option names it. Variables then override the keys that it has. */
function settings(): NodeJS.ProcessEnv {
  const at = args.indexOf('--cosmovisor-config');
  if (at < 0) return process.env;
  const [, file = ''] = args.splice(at, 2);
  const pairs = [...readFileSync(file, 'utf8').matchAll(/^(\w+) = '?(.*?)'?$/gm)];
  return Object.fromEntries(
    pairs.map(([, key = '', value]) => [key.toUpperCase(), process.env[key.toUpperCase()] ?? value]),
  );
}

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

function nodeHeight(): number | null {
  const { stdout, status } = spawnSync(binaryIn(current), ['status', '--home', home], { cwd: home, encoding: 'utf8' });
  const height = /"latest_block_height":"(\d+)"/.exec(stdout ?? '')?.[1];
  return status === 0 && height !== undefined ? Number(height) : null;
}

/** At every start of the node, the batch's lowest plan replaces whatever the plan file holds. */
function takeFromBatch(): void {
  const batch = `${planFile}.batch`;
  if (!existsSync(batch)) return;
  const [next, ...rest] = (JSON.parse(readFileSync(batch, 'utf8')) as Plan[]).sort((a, b) => a.height - b.height);
  if (next === undefined || (nodeHeight() ?? next.height) >= next.height) return;
  writeFileSync(planFile, JSON.stringify(next));
  writeFileSync(batch, JSON.stringify(rest));
}

function duePlan(applied: Plan | null): Plan | null {
  const plan = readPlan(planFile);
  if (plan === null || plan.name.toLowerCase() === applied?.name.toLowerCase()) return null;
  const height = nodeHeight();
  if (height === null) return process.env.STAND_IN_VERSION === '1.5' ? plan : null;
  return height < plan.height ? null : plan;
}

/** Runs the node until a plan is due; exits with the node when none is. */
async function runUntilPlan(): Promise<Plan> {
  const applied = readPlan(join(current, 'upgrade-info.json'));
  const child = spawn(binaryIn(current), args, { cwd: home, stdio: 'inherit' });
  node = child;
  const exited = once(child, 'exit');
  takeFromBatch();
  for (;;) {
    const hasExited = await Promise.race([exited.then(() => true), sleep(pollMs, false)]);
    const plan = child.exitCode === 0 ? null : duePlan(applied);
    if (plan === null && hasExited) process.exit(child.exitCode ?? 1);
    if (plan === null) continue;
    if (graceMs > 0 && child.kill('SIGINT')) await Promise.race([exited, sleep(graceMs)]);
    if (child.kill('SIGKILL')) note('kill');
    await exited;
    node = null;
    return plan;
  }
}

async function upgrade(plan: Plan): Promise<void> {
  const name = env.COSMOVISOR_DISABLE_RECASE === 'true' ? plan.name : plan.name.toLowerCase();
  if (env.UNSAFE_SKIP_BACKUP !== 'true') {
    note('backup');
    while (existsSync(join(home, 'slow-backup'))) await sleep(50);
    cpSync(join(home, 'data'), join(home, 'data-backup'), { recursive: true });
    note('backup done');
  }
  const directory = encodeURIComponent(name);
  if (!existsSync(binaryIn(join(home, 'cosmovisor', 'upgrades', directory)))) fail('binary not present');
  rmSync(current);
  await sleep(150); // Longer than in reality, so that the agent does meet the missing link.
  symlinkSync(join('upgrades', directory), current);
  writeFileSync(join(current, 'upgrade-info.json'), JSON.stringify({ ...plan, name }));
  note('switch');
  for (let retries = Number(env.DAEMON_PREUPGRADE_MAX_RETRIES ?? 0); ; retries--) {
    const { status } = spawnSync(binaryIn(current), ['pre-upgrade'], { cwd: home });
    if (status !== 30 && status !== 31) return;
    if (status === 30 || retries === 0) fail('pre-upgrade failed');
  }
}

for (const signal of ['SIGTERM', 'SIGQUIT'] as const) {
  process.on(signal, () => (node === null ? process.exit(1) : node.kill(signal)));
}
do {
  await upgrade(await runUntilPlan());
} while (env.DAEMON_RESTART_AFTER_UPGRADE !== 'false');
