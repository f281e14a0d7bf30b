import { promoteStandby, retireValidator } from './fail-over.ts';
import type { Run } from './run.ts';

/**
 * The validator's host and the server go off together, and the standby takes over. Both return, and the server hears
 * from the old host before it hears from the standby.
 */
export async function failOverInBlackout(run: Run): Promise<undefined> {
  const { runtime, host, server } = run.fleet;
  const [old, standby] = [host('validator'), host('standby')];
  const ends = [
    run.declare('blind'),
    run.declare('interrupted', 'validator'),
    ...['validator', 'standby'].map((name) => run.declare('impaired', name)),
  ];
  await old.kill();
  await server.host.must('systemctl', 'stop', 'hoodcloud-server');
  await promoteStandby(run);
  await standby.cut(['-d', server.host.ip]);
  await server.host.must('systemctl', 'start', 'hoodcloud-server');
  await run.needs('the server to answer', ({ said }) => said);
  await old.boot();
  await run.wait(60); // the longest pause between two tries of the standby's agent
  await standby.heal();
  const hasTakenOver = await run.sees(90, ({ said }) => said?.nodes.standby?.state === 'healthy');
  // Where no release can run, the validator has crashed too, and only `stop-node` leaves a trace then.
  await retireValidator(run, hasTakenOver ? runtime.stop : 'hoodcloud-agent stop-node forkd');
  for (const end of ends) end();
  return undefined;
}
