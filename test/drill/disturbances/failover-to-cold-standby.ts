import { copyKey, retireValidator } from '../run/fail-over.ts';
import type { Disturbance } from '../run/scenario.ts';

/** The standby is stopped and has the key. It takes over just while its own upgrade keeps it down. */
export const disturbance: Disturbance = {
  moments: ['before'],
  hits: ['key'],
  patchOnly: true,
  circumstances: [],
  async begin(run) {
    const { runtime, host } = run.fleet;
    const standby = host('standby');
    // An enabled service would be locked from the moment at which it has the key.
    await standby.sh(`${runtime.stop}; ${runtime.disable}`);
    await run.needs('the standby to be down', ({ nodes }) => nodes.standby?.process === null, 20);
    const ends = [run.declare('stopped', 'standby'), run.declare('rekeyed', 'standby')];
    await copyKey(run);
    const failOver = async (): Promise<void> => {
      // The moment is too short to hit unless the agent stands still.
      const agent = await standby.sh(`agent=$(systemctl show --value -p MainPID hoodcloud-agent)
        ${runtime.awaitHold}; kill -STOP $agent; echo $agent`);
      const end = run.declare('interrupted', 'validator');
      await retireValidator(run, runtime.stop);
      await copyKey(run);
      for (const one of [...ends, end]) one();
      run.note('the standby is started, and again if that is refused');
      const { start } = runtime;
      await standby.sh(`refused=; ${start} || refused=yes; kill -CONT ${agent.trim()}
        [ -z "$refused" ] || timeout 60 sh -c 'until ${start}; do sleep 5; done' || true`);
    };
    const outcome = failOver().catch((error: Error) => error);
    return async () => {
      const error = await Promise.race([outcome, run.wait(90).then(() => new Error('the standby was never held'))]);
      if (error) throw error;
    };
  },
};
