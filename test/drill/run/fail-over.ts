import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { FORKD_ON_HOST } from '@hoodcloud/testkit/chains/sdk-chain-host';
import type { Host } from '@hoodcloud/testkit/host-lab/lab-host';
import type { Runtime } from '../lab/runtimes.ts';
import type { Run } from './run.ts';

export const KEY_FILE = `${FORKD_ON_HOST.home}/config/priv_validator_key.json`;
const STATE_FILE = `${FORKD_ON_HOST.home}/data/priv_validator_state.json`;

/**
 * Moves the key to the standby.
 * @param takeDown the script that ends the validator
 * @returns what to call when the validator is wanted again
 */
export async function failOver(run: Run, takeDown: string): Promise<() => void> {
  const end = run.declare('interrupted', 'validator');
  const endStop = await retireValidator(run, takeDown);
  await promoteStandby(run);
  end();
  return endStop;
}

/** For `equip`: after a boot, only the validator's agent could start it. */
export async function disableValidator(host: Host, runtime: Runtime): Promise<string> {
  if (host.name === 'validator') await host.sh(runtime.disable);
  return '';
}

export async function retireValidator(run: Run, takeDown: string): Promise<() => void> {
  await run.fleet.host('validator').sh(takeDown);
  await run.needs('the validator to be down', ({ nodes }) => nodes.validator?.process === null, 20);
  return run.declare('stopped', 'validator');
}

/** It reads the validator's disk, so that host may be off. @returns the exit code of the start */
export async function promoteStandby(run: Run): Promise<number> {
  const { runtime, host } = run.fleet;
  const end = run.declare('rekeyed', 'standby');
  // systemd cancels a stop, and says so, if the agent starts the unit at that moment.
  await host('standby').sh(`${runtime.stop} || ${runtime.stop}`);
  await copyKey(run);
  await run.wait(15); // a person is no script
  const { code } = await host('standby').exec('sh', '-c', runtime.start);
  const force = ['hoodcloud-agent', 'start-node', 'forkd', '--force'];
  const { exitCode } = code === 0 ? { exitCode: code } : await run.type(force, { host: host('standby') });
  await run.sees(20, ({ nodes }) => nodes.standby?.loadedKey === run.history.validatorKey);
  end();
  return exitCode;
}

/** An old validator may vote before its agent stops it, and a slashed key would end the run. */
export async function cutFromPeers(host: Host): Promise<void> {
  for (const side of ['--dport', '--sport']) await host.cut(['-p', 'tcp', side, '26656']);
}

/** Copies the key with its signing state. */
export async function copyKey({ fleet: { host } }: Run, from = 'validator', to = 'standby'): Promise<void> {
  for (const path of [KEY_FILE, STATE_FILE]) {
    await host(to).writeFile('/srv/copied', readFileSync(join(host(from).root, path)), 0o600);
    await host(to).sh(`cat /srv/copied >${path}`);
  }
}
