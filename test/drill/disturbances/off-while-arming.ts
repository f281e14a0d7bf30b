import type { Host } from '@hoodcloud/testkit/host-lab/lab-host';
import { powerOff } from '../run/power-off.ts';
import type { Run } from '../run/run.ts';
import type { Disturbance } from '../run/scenario.ts';

/** The power fails during the restart that sets the halt height, and returns after the fork. */
export const disturbance: Disturbance = {
  moments: ['before'],
  hits: ['host'],
  needsHaltHeight: true,
  circumstances: [],
  seconds: 0,
  async begin(run, host) {
    return () => strike(run, host);
  },
};

async function strike(run: Run, host: Host): Promise<void> {
  const { name } = host;
  const { process } = run.latest.nodes[name] ?? {};
  await run.needs(
    'the restart for the halt height',
    ({ nodes }) => nodes[name]?.haltHeight && nodes[name].process !== process,
    300,
  );
  const ends = [run.declare('impaired', name), run.declare('interrupted', name)];
  const boot = await powerOff(host);
  await run.needs('the chain to cross the fork', ({ height }) => height > (run.history.fork?.height ?? 0) + 2, 300);
  await boot();
  for (const end of ends) end();
}
