import { copyKey, failOver, KEY_FILE } from '../run/fail-over.ts';
import type { Run } from '../run/run.ts';
import type { Disturbance } from '../run/scenario.ts';

const STOP = 'hoodcloud-agent stop-node forkd';
const START = ['hoodcloud-agent', 'start-node', 'forkd'];

/**
 * The standby signs through the upgrade. It then hangs, so the operator fails back and gives it its own key
 * again. Each incident is resolved where the manual says so.
 */
export const disturbance: Disturbance = {
  moments: ['before'],
  hits: ['key'],
  patchOnly: true,
  circumstances: [],
  async begin(run) {
    const { runtime, host } = run.fleet;
    const [validator, standby] = [host('validator'), host('standby')];
    await standby.sh(`cp ${KEY_FILE} /srv/own-key`);
    const endStop = await failOver(run, `${STOP}; ${runtime.disable}`);
    await resolve(run, 'duplicate_key', 'resolve this incident');
    return async () => {
      await standby.sh('pkill -STOP -x forkd');
      await run.sees(40, ({ said }) => said?.rollout?.nodes.standby !== 'succeeded');
      const { exitCode } = await run.type(STOP.split(' '), { host: standby });
      if (exitCode !== 0) await standby.sh(`pkill -KILL -x forkd; ${STOP}`);
      await run.needs('the standby to be down', ({ nodes }) => nodes.standby?.process === null, 20);
      const ends = [run.declare('stopped', 'standby'), run.declare('rekeyed', 'standby')];
      await copyKey(run, 'standby', 'validator');
      await standby.sh(`cat /srv/own-key >${KEY_FILE}`);
      endStop();
      await run.type(START, { host: validator });
      for (const end of ends) end();
      await run.type(START, { host: standby });
      await resolve(run, 'validator_not_signing', 'but it signed as');
    };
  },
};

async function resolve(run: Run, category: string, text: string): Promise<void> {
  const find = (): string | undefined =>
    run.latest.said?.incidents.find((one) => one.category === category && one.summary.includes(text))?.id;
  if (!(await run.sees(150, find))) throw new Error(`no ${category} incident has opened that could be resolved`);
  const id = find() ?? '';
  await run.wait(30); // a person first looks at the hosts
  await run.type(['hoodctl', 'incident', 'resolve', id, '--reason', 'as planned']);
}
