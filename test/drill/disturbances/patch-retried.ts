import type { Disturbance } from '../run/scenario.ts';

/** A patch has ended without the RPC node, whose retry is still being checked when the fork is armed. */
export const disturbance: Disturbance = {
  moments: ['before'],
  hits: ['server', 'host', 'key'],
  forkOnly: true,
  circumstances: [],
  delayBlocks: 130, // a patch is refused in the last three minutes before an armed fork
  async begin(run) {
    const patch = [...(await run.release('v1.0.1-rc1', 'good')), '--health-wait', '30s'];
    await run.must('hoodctl', 'node', 'pin', 'rpc', '--reason', 'a drill');
    await run.type([...patch, '--node', 'rpc', '--node', 'sentry-1']);
    await run.must('hoodctl', 'node', 'release', 'rpc');
    await run.must('hoodctl', 'rollout', 'retry', 'latest', 'rpc');
    await run.needs('the retry to begin', ({ said }) => said?.nodes.rpc?.state === 'maintenance');
    const began = run.now;
    return async () => {
      const armed = run.history.samples.find(({ at, said }) => at > began && said?.rollout?.version.startsWith('v2.'));
      if (armed?.said?.nodes.rpc?.state !== 'maintenance') throw new Error('the retry had ended before the arming');
    };
  },
};
