import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { hostsAvailable } from '@hoodcloud/testkit/host-lab/host-lab';
import { beforeAll, describe, expect, it } from 'vitest';
import { installPackage } from '../package/installed-package.ts';
import { scenarioNamed } from './campaign/catalog.ts';
import { saveRun } from './campaign/records.ts';
import { verdictOf } from './campaign/verdict.ts';
import { loadForkd } from './lab/forkd.ts';
import { operation as governanceFork } from './operations/governance-fork.ts';
import { operation as group } from './operations/group.ts';
import { type Played, play } from './run/play.ts';
import type { Operation } from './run/scenario.ts';

const FIVE = (value: string) => Array(5).fill(value);

/** They share one fleet, because starting it costs as much as a journey. */
const journeys: Operation = {
  ...group,
  async perform(run, _kind, reach) {
    run.patienceSeconds = 1_200; // the other files of the tier share the machine
    await group.perform(run, 'good', reach);
    run.subject = 'rollout';
    await run.type(await run.release('v1.0.2', 'crashes-at-once'), { goal: run.goal({ release: 'v1.0.2' }) });
    await run.sees(30, ({ said }) => said?.rollout?.status === 'paused');
    await run.must('hoodctl', 'rollout', 'cancel', 'latest', '--reason', 'a bad release');
    await governanceFork.perform(run, 'good', reach);
  },
};

describe.skipIf(!hostsAvailable())('a fleet that was installed and joined from the package', () => {
  let played: Played;

  beforeAll(async () => {
    const [forkd, { prefix, dispose }] = [await loadForkd(), await installPackage()];
    const catalog = { operations: new Map([['journeys', journeys]]), disturbances: new Map() };
    played = await play(scenarioNamed('systemd,journeys,good', catalog), catalog, { forkd, prefix });
    dispose();
  }, 2_700_000);

  /** The result of a command, and what was true right after it. */
  function after(command: string) {
    const { deeds, samples } = played.history;
    const deed = deeds.find(({ text, exitCode }) => text.includes(command) && exitCode !== undefined);
    if (deed === undefined) throw new Error(`The run did not get to "${command}".`);
    const nodes = Object.values(samples.find(({ at }) => at > deed.at).nodes);
    return { ...deed, nodes, releases: nodes.map(({ release }) => release) };
  }

  it('keeps every property of a drill', () => {
    const { result, lines } = verdictOf(played.history, []);
    const folder = join(tmpdir(), 'hoodcloud-journeys');
    if (result !== 'passed') saveRun(folder, played);
    expect(result, [...lines, `The run is saved in ${folder}.`].join('\n')).toBe('passed');
  });

  it('upgrades two programs host by host', () => {
    const { exitCode, output, releases, nodes } = after('group create');
    expect([exitCode, releases], output).toEqual([0, FIVE('v1.0.1')]);
    expect(nodes.map(({ sidecarRelease }) => sidecarRelease)).toEqual(FIVE('v0.1.1'));
  });

  it('tries a bad patch on one node only, and takes it back', () => {
    const { exitCode, output, releases } = after('v1.0.2');
    expect([exitCode, releases], output).toEqual([3, FIVE('v1.0.1')]);
    const { said } = played.history.samples.findLast((one) => one.said?.rollout?.status === 'paused');
    expect(Object.values(said.rollout.nodes).filter((status) => status !== 'pending')).toEqual(['rolled_back']);
  });

  it('crosses a governance fork with its sentries', () => {
    const { exitCode, output, releases, nodes } = after('rollout status latest --watch');
    expect([exitCode, releases], output).toEqual([0, FIVE('v2.0.0')]);
    expect(Math.max(...nodes.map(({ signedHeight }) => signedHeight))).toBeGreaterThan(played.history.fork.height);
  });
});
