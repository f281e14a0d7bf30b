import { parseArgs } from 'node:util';
import { runTypeScript } from '../bootstrap/run-typescript.mjs';
import { setUp } from '../bootstrap/set-up.mjs';
import { buildDashboard } from '../build/build-dashboard.mjs';
import { buildProgram, PROGRAM_FILES } from '../build/build-program.mjs';
import { storedTemporalData } from '../temporal/stored-data.mjs';

/** `start [arguments]`: builds the dashboard and hoodctl, and runs every role with embedded Postgres and Temporal. */
export async function run(args) {
  const { values } = parseArgs({ args, strict: false, options: { 'data-dir': { type: 'string' } } });
  const dataDir = typeof values['data-dir'] === 'string' ? values['data-dir'] : '';
  const data = await storedTemporalData(dataDir || process.env.HOODCLOUD_DATA_DIR || null);
  const [dashboard, cli] = await Promise.all([buildDashboard(), buildProgram('cli'), setUp({ stores: true, data })]);
  complain('The dashboard', dashboard);
  complain('hoodctl', cli);
  console.log(`Put hoodctl on your PATH by: sudo ln -sf "$PWD/${PROGRAM_FILES.cli}" /usr/local/bin/hoodctl`);
  return runTypeScript('packages/controlplane/src/bin/hoodcloud.ts', ['dev', ...args]);
}

function complain(what, complaint) {
  if (complaint !== undefined)
    console.error(`${what} could not be built; starting without it.\n${complaint.trimEnd()}`);
}
