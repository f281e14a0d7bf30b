import { lastLineOf } from '../lab/release-site.ts';
import type { Operation } from '../run/scenario.ts';

const AGENT = '/usr/bin/hoodcloud-agent';

/** Each host first gets another build of the package's agent, which counts as outdated. */
export const operation: Operation = {
  releases: ['good'],
  hasNoRollout: true,
  restarts: 'agentProcess',
  async perform(run, _kind, reach) {
    const script = `cp ${AGENT} ${AGENT}.new; printf %s '${lastLineOf({ Release: 'outdated' })}' >>${AGENT}.new
      mv ${AGENT}.new ${AGENT}; systemctl restart hoodcloud-agent`;
    await Promise.all(run.fleet.ours.map((host) => host.sh(script)));
    await run.needs('the outdated agents', ({ nodes }) =>
      Object.values(nodes).every(({ agentRelease }) => agentRelease),
    );
    await run.wait(20);
    await reach('before');
    await run.type(['hoodctl', 'agent', 'upgrade'], { goal: run.goal({ agentRelease: null }) });
  },
};
