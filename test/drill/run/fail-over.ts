import { FORKD_ON_HOST } from '@hoodcloud/testkit/chains/sdk-chain-host';
import type { Run } from './run.ts';

const FILES = ['config/priv_validator_key.json', 'data/priv_validator_state.json'];

/** Moves the key to the standby for good. @param takeDown the script that ends the validator */
export async function failOver(run: Run, takeDown: string): Promise<void> {
  const { runtime, host } = run.fleet;
  const ends = [run.declare('interrupted', 'validator')];
  await host('validator').sh(takeDown);
  await run.needs('the validator to be down', ({ nodes }) => nodes.validator?.process === null, 20);
  run.declare('stopped', 'validator');
  ends.push(run.declare('rekeyed', 'standby'));
  await host('standby').sh(runtime.stop);
  for (const path of FILES.map((file) => `${FORKD_ON_HOST.home}/${file}`)) {
    await host('standby').writeFile('/srv/copied', await host('validator').readFile(path), 0o600);
    await host('standby').sh(`cat /srv/copied >${path}`);
  }
  await run.wait(15); // a person is no script
  await host('standby').sh(runtime.start);
  await run.sees(20, ({ nodes }) => nodes.standby?.loadedKey === run.history.validatorKey);
  for (const end of ends) end();
}
