import type { Disturbance } from '../run/scenario.ts';

/** The RPC node is away for the rollback of an earlier release and for the upgrade. Both are retried when it is back. */
export const disturbance: Disturbance = {
  moments: ['before'],
  hits: ['server', 'host', 'key'],
  patchOnly: true,
  circumstances: [],
  async begin(run) {
    const host = run.fleet.host('rpc');
    await run.must(...(await run.release('v1.0.1-rc1', 'good')), '--node', 'rpc');
    const earlier = run.latest.said?.rollout?.id ?? '';
    const ends = [run.declare('impaired', 'rpc'), run.declare('going-back', 'rpc')];
    await host.cut();
    await run.wait(40); // until its agent counts as offline
    await run.type(['hoodctl', 'rollout', 'rollback', earlier, '--reason', 'a drill', '--watch']);
    return async () => {
      const upgrade = run.latest.said?.rollout;
      await host.heal();
      await run.needs('the node to be back', ({ said }) => said?.nodes.rpc?.state === 'healthy');
      if (upgrade?.status === 'completed' && upgrade.nodes.rpc === 'skipped') {
        for (const id of [earlier, upgrade.id])
          await run.type(['hoodctl', 'rollout', 'retry', id, 'rpc', '--watch'], { isAdvised: true });
      }
      for (const end of ends) end();
    };
  },
};
