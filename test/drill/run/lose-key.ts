import { promoteStandby, retireValidator } from './fail-over.ts';
import type { Run } from './run.ts';

const KEYLESS = 'v1.0.3';

/**
 * A release leaves the validator running without its key while the server is away, and the standby takes over. The
 * server then returns and undoes that release, which would bring the key back.
 */
export async function failOverAfterLostKey(run: Run, heardFirst: 'validator' | 'standby'): Promise<undefined> {
  const { runtime, server, host } = run.fleet;
  const ends = ['validator', 'standby'].map((name) => run.declare('impaired', name));
  await run.must(...(await run.release(KEYLESS, 'loses-key')), '--node', 'validator', '--no-watch');
  await run.needs('the release to run', ({ nodes }) => nodes.validator?.release === KEYLESS);
  const endOutage = run.declare('blind');
  await server.host.must('systemctl', 'stop', 'hoodcloud-server');
  await promoteStandby(run);
  const late = host(heardFirst === 'standby' ? 'validator' : 'standby');
  await late.cut(['-d', server.host.ip]);
  await server.host.must('systemctl', 'start', 'hoodcloud-server');
  const news = heardFirst === 'standby' ? 'signing' : 'not_signing';
  await run.needs(`the server to hear from ${heardFirst}`, ({ said }) => said?.nodes[heardFirst]?.signing === news);
  await late.heal();
  endOutage();
  await run.type(['hoodctl', 'rollout', 'status', 'latest', '--watch', '--timeout', '4m']);
  // A package that has accepted the release needs a rollback.
  run.declare('going-back', 'validator');
  const verb = run.latest.nodes.validator?.release === KEYLESS ? ['rollback', '--watch'] : ['cancel'];
  await run.type(['hoodctl', 'rollout', ...verb, 'latest', '--reason', 'it has lost the key']);
  await run.wait(10);
  await retireValidator(run, `${runtime.stop}; ${runtime.disable}`);
  for (const end of ends) end();
  return undefined;
}

/** Its check passes, because the standby has no validator's key to lose yet. */
export async function giveStandbyKeylessRelease(run: Run): Promise<void> {
  await run.must(...(await run.release(KEYLESS, 'loses-key')), '--node', 'standby');
}

/** Fails over to that release, and waits for the page that says so. */
export async function promoteKeyless(run: Run): Promise<void> {
  await promoteStandby(run);
  await run.sees(60, ({ said }) =>
    said?.incidents.some(({ category, node }) => category === 'validator_not_signing' && node === 'standby'),
  );
}

export async function rollBackKeyless(run: Run): Promise<void> {
  run.declare('going-back', 'standby');
  await run.type(['hoodctl', 'rollout', 'rollback', 'latest', '--reason', 'it ignores the key', '--watch']);
}
