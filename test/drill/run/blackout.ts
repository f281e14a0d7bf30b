import { promoteStandby, retireValidator } from './fail-over.ts';
import type { Run } from './run.ts';

/**
 * The validator's host and the server go off together, and the standby takes over.
 * @returns what to call when both have returned
 */
export async function takeOverInBlackout(run: Run): Promise<() => void> {
  const { host, server } = run.fleet;
  const ends = [
    run.declare('blind'),
    run.declare('interrupted', 'validator'),
    ...['validator', 'standby'].map((name) => run.declare('impaired', name)),
  ];
  await host('validator').kill();
  await server.host.must('systemctl', 'stop', 'hoodcloud-server');
  await promoteStandby(run);
  return () => {
    for (const end of ends) end();
  };
}

/** After that takeover both return, and the server hears from the old host before it hears from the standby. */
export async function failOverInBlackout(run: Run): Promise<undefined> {
  const { runtime, host, server } = run.fleet;
  const [old, standby] = [host('validator'), host('standby')];
  const end = await takeOverInBlackout(run);
  await standby.cut(['-d', server.host.ip]);
  await server.host.must('systemctl', 'start', 'hoodcloud-server');
  await run.needs('the server to answer', ({ said }) => said);
  await old.boot();
  await run.wait(60); // the longest pause between two tries of the standby's agent
  await standby.heal();
  const hasTakenOver = await run.sees(90, ({ said }) => said?.nodes.standby?.state === 'healthy');
  // Where no release can run, the validator has crashed too, and only `stop-node` leaves a trace then.
  await retireValidator(run, hasTakenOver ? runtime.stop : 'hoodcloud-agent stop-node forkd');
  end();
  return undefined;
}
