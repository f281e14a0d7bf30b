import { IfDown, Outcome } from '@hoodcloud/contracts/wire/agent-v1';
import { onTestFinished } from 'vitest';
import { rulesFile } from '../../lifecycle/state-file.ts';
import type { FakeHost } from '../fake/fake-host.ts';
import { ConfigAgent } from './config-agent.ts';

export const NAMED = { ifDown: IfDown.NAMED };
export const AT_FORK = { activation: { height: 100n, planName: 'v2' } };
export const STAYED_DOWN = { outcome: Outcome.COMPLETED, leftStopped: true };

export interface ValidatorScene {
  readonly agent: ConfigAgent;
  readonly host: FakeHost;
  readonly stop: () => FakeHost;
  readonly fail: () => FakeHost;
  readonly ban: (holderRuns?: boolean) => Promise<boolean>;
  readonly liftBan: () => Promise<boolean>;
}

/** An agent with a running, enabled validator. It lasts for the current test. */
export async function validator(): Promise<ValidatorScene> {
  const agent = await ConfigAgent.create({});
  onTestFinished(() => agent.dispose());
  const { host } = agent;
  const rules = rulesFile(agent.stateDir);
  await rules.write({ validator: true, bans: [] });
  host.shows = { autostart: 'enabled' };
  const stop = (): FakeHost => Object.assign(host, { wanted: false, process: null });
  return {
    agent,
    host,
    stop,
    fail: () => Object.assign(stop(), { gaveUp: true }),
    ban: (holderRuns = true) =>
      rules.write({ validator: true, bans: [{ binaryName: 'node', holder: 'standby', holderRuns }] }),
    liftBan: () => rules.write({ validator: true, bans: [] }),
  };
}

/** Acts when an attempt reaches a fault point. */
export function at(point: string, act: () => unknown): (reached: string) => Promise<void> {
  return async (reached) => {
    if (reached === point) await act();
  };
}
