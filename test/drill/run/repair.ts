import { type Instant, instantsOf } from '../properties/instant.ts';
import type { Run } from './run.ts';

/**
 * Does what an operator would after the disturbance: takes the advice that the product prints, and then, as the manual
 * says, ends the rollout and installs a fixed release if a node is still not well. The operator knows whether the
 * release is at fault.
 */
export async function repair(run: Run): Promise<void> {
  const rollout = run.latest.said?.rollout;
  if (!rollout || (isWell(run) && !isActive(run))) return;
  const id = run.subject === 'group' ? 'latest' : rollout.id;
  const command = (verb: string, ...more: string[]): string[] => ['hoodctl', run.subject, verb, id, ...more];
  // A stalled check that outlasts the disturbances by a minute will not end by itself.
  const watch = () =>
    run.type(command('status', '--watch', '--timeout', run.latest.said?.rollout?.status === 'paused' ? '1m' : '3m'));
  const isAtFault = ['bad', 'wrong'].includes(run.history.releases[rollout.version] ?? '');

  const advice = (await watch()).output.match(/^(Next|If the release is at fault): .*/gm)?.join() ?? '';
  const wishes = isAtFault ? [...(run.history.fork ? [] : ['rollback']), 'cancel'] : ['approve', 'resume'];
  const verb = wishes.find((one) => advice.includes(one));
  if (verb !== undefined) {
    if (verb === 'rollback') run.declare('going-back');
    // A group is approved through one of its rollouts.
    const printed = new RegExp(`hoodctl \\w+ ${verb} [\\w-]+`).exec(advice)?.[0].split(' ');
    await run.type([...(printed ?? command(verb)), '--reason', 'advised'], { isAdvised: true });
    await run.wait(5);
    await watch();
  }
  if (await becomesWell(run)) return;

  if (isActive(run)) {
    await run.type(command('cancel', '--reason', 'to install a fix'));
    await run.sees(120, () => !isActive(run));
  }
  const release = run.history.fork ? 'v2.0.9' : 'v1.0.9';
  const nodes = run.history.fork ? [] : inNeedOfFix(run);
  const [scope, goal] =
    nodes.length > 0
      ? [['--batch-size', '2', '--node', ...nodes], { nodes, state: { release } }]
      : [run.forkFlags, run.goal({ release })];
  const fix = [...(await run.release(release, 'good')), ...scope];
  let { output } = await run.type(fix, { goal });
  // After a replaced fork release, the newest rollout need not be the active one.
  const earlier = /rollout (\S+) is active: .* cancel it/.exec(output)?.[1];
  if (earlier !== undefined) {
    await run.type(['hoodctl', 'rollout', 'cancel', earlier, '--reason', 'advised'], { isAdvised: true });
    await run.type(['hoodctl', 'rollout', 'status', earlier, '--watch', '--timeout', '2m']);
    ({ output } = await run.type(fix, { goal }));
  }
  await retryAsAdvised(run, output);
  await startLeftStopped(run, output);
}

/** An upgrade starts neither of two nodes that are down with one key. The operator knows which one is to sign. */
async function startLeftStopped(run: Run, output: string): Promise<void> {
  for (const [, node = ''] of output.matchAll(/! (\S+) +succeeded.*was left stopped/g)) {
    if (run.latest.nodes[node]?.process !== null || !instantsOf(run.history).at(-1)?.troubles.has(node)) continue;
    await run.type(['hoodcloud-agent', 'start-node', 'forkd'], { host: run.fleet.host(node), isAdvised: true });
  }
}

/** A validator that crashes between the plan and its turn is started only on the operator's word. */
async function retryAsAdvised(run: Run, output: string): Promise<void> {
  const node = /! (\S+) +failed.*then run `hoodctl rollout retry`/.exec(output)?.[1];
  if (node === undefined) return;
  await run.type(['hoodctl', 'rollout', 'retry', 'latest', node], { isAdvised: true });
  await run.sees(120, ({ said }) => said?.rollout?.nodes[node] === 'succeeded');
  if (run.latest.said?.rollout?.status !== 'paused') return;
  await run.type(['hoodctl', 'rollout', 'resume', 'latest', '--reason', 'advised'], { isAdvised: true });
  await run.type(['hoodctl', 'rollout', 'status', 'latest', '--watch', '--timeout', '3m']);
}

function inNeedOfFix({ history }: Run): string[] {
  const now = instantsOf(history).at(-1) as Instant;
  return Object.keys(now.sample.nodes).filter(
    (name) => now.troubles.has(name) || now.qualityOf(now.past(name).release) === 'bad',
  );
}

function isActive({ latest }: Run): boolean {
  return ['running', 'paused'].includes(latest.said?.rollout?.status ?? 'running');
}

function runsBad({ history, latest }: Run): boolean {
  return Object.values(latest.nodes).some(({ release }) => history.releases[release ?? ''] === 'bad');
}

function isWell(run: Run): boolean {
  return !runsBad(run) && instantsOf(run.history).at(-1)?.troubles.size === 0;
}

/** The blocks that a validator has missed count against it for a while. */
async function becomesWell(run: Run): Promise<boolean> {
  for (const end = run.now + 45; run.now < end && !runsBad(run) && !isWell(run);) await run.wait(3);
  return isWell(run);
}
