import type { Disturbance } from '../run/scenario.ts';

/** The validator dies and is disabled when its upgrade has been accepted, but has not stopped it yet. Nobody takes over. */
export const disturbance: Disturbance = {
  moments: ['before'],
  hits: ['key'],
  patchOnly: true,
  circumstances: [],
  async begin(run) {
    const { runtime, host } = run.fleet;
    const validator = host('validator');
    const { process } = run.latest.nodes.validator ?? {};
    const kill = async (): Promise<() => void> => {
      // The moment is too short to hit unless the agent stands still.
      const agent = await validator.sh(`agent=$(systemctl show --value -p MainPID hoodcloud-agent)
        until set -- /var/lib/hoodcloud/attempts/*.json && [ -e "$1" ]; do sleep 0.01; done
        kill -STOP $agent; echo $agent`);
      await run.needs(
        'the validator to outlive the start of its upgrade',
        (now) => now.nodes.validator?.process === process,
        5,
      );
      const ends = [run.declare('impaired', 'validator'), run.declare('interrupted', 'validator')];
      run.note('the validator dies');
      await validator.sh(`${runtime.failAndDisable}; sleep 1; kill -CONT ${agent.trim()}`);
      return () => {
        for (const end of ends) end();
      };
    };
    const outcome = kill().catch((error: Error) => error);
    return async () => {
      const end = await Promise.race([outcome, run.wait(5).then(() => new Error('the validator was never upgraded'))]);
      if (end instanceof Error) throw end;
      await run.wait(30); // somebody must be paged
      await validator.sh(`${runtime.enable}; ${runtime.start}`);
      end();
    };
  },
};
