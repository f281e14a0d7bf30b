import type { Disturbance } from '../run/scenario.ts';

const GO_BACK = ['hoodcloud-agent', 'rollback', '--yes', '--acknowledge-state-risk', '--clear-halt-height'];

/** The cancel does not reach the RPC node, which swaps. The operator then brings it back as the runbook says. */
export const disturbance: Disturbance = {
  moments: ['armed'],
  // It leaves no swap for a second disturbance.
  hits: ['host', 'key', 'server', 'chain'],
  needsRollout: true,
  needsHaltHeight: true,
  circumstances: [],
  seconds: 0,
  async begin(run) {
    const [host, server] = [run.fleet.host('rpc'), run.fleet.server.host];
    const endTrouble = run.declare('impaired', 'rpc');
    await Promise.all([host.cut(['-d', server.ip]), server.cut(['-d', host.ip])]);
    run.declare('called-off');
    await run.must('hoodctl', 'rollout', 'cancel', 'latest', '--reason', 'a drill');
    await run.needs('the node to cross the fork', ({ nodes: { rpc } }) => {
      return rpc?.release === run.history.fork?.release && (rpc?.height ?? 0) > (run.history.fork?.height ?? 0) + 3;
    });
    await Promise.all([host.heal(), server.heal()]);
    await run.wait(70); // until an incident is overdue
    run.declare('going-back', 'rpc');
    await run.type(GO_BACK, { host, isAdvised: true });
    endTrouble();
    await run.wait(30);
    return undefined;
  },
};
