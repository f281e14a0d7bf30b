// The `hoodcloud` command of the npm package: the control plane's own, plus what the `npm` scripts do in a clone.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { hoodcloudProgram, runProgram } from '@hoodcloud/controlplane/app/command-line';
import type { ProvideStores } from '@hoodcloud/controlplane/app/server-commands';
import { temporalFolder } from '@hoodcloud/controlplane/embedded/data-directory';
import { isOlderThan, lastWriterOf } from '@hoodcloud/controlplane/embedded/temporal-data';
import { downloadTemporal } from '@hoodcloud/controlplane/embedded/temporal-download';
import { cacheDir, sharedCacheDir } from '../bootstrap/paths.mjs';
import { ensurePostgresBinaries } from '../bootstrap/postgres-binaries.mjs';
import { runVisible } from '../bootstrap/run-command.mjs';
import { SetupError } from '../bootstrap/setup-error.mjs';
import { DEMO_USAGE, DemoUsageError, parseDemoArguments } from '../demo/demo-arguments.ts';
import { ensureTemporal } from '../temporal/ensure.mjs';

const POSTGRES = join(import.meta.dirname, 'postgres');

const provideStores: ProvideStores = async ({ postgres, temporalData }) => {
  try {
    requireOwnPlatform();
    if (postgres) await ensurePostgresBinaries(POSTGRES);
    if (postgres) process.env.HOODCLOUD_POSTGRES_NATIVE ||= join(POSTGRES, 'native');
    if (temporalData === null) return;
    const writer = lastWriterOf(temporalFolder(temporalData));
    const temporal = await ensureTemporal({
      data: { writer, isTooOld: (program) => isOlderThan(program, writer) },
      download: downloadTemporal,
    });
    if (temporal.kind === 'program') process.env.HOODCLOUD_TEMPORAL_BIN = temporal.path;
  } catch (error) {
    if (error instanceof SetupError) program.error(`✗ ${error.message}\n  What to do: ${error.advice}`);
    throw error;
  }
};

/** Postgres and Temporal's native module are those of the machine that packed the tarball. */
function requireOwnPlatform(): void {
  const { os, cpu } = JSON.parse(readFileSync(join(POSTGRES, 'package.json'), 'utf8'));
  if (os.includes(process.platform) && cpu.includes(process.arch)) return;
  throw new SetupError(
    `This package was built for ${os} ${cpu}, and this machine is ${process.platform} ${process.arch}.`,
    'install from the git URL, or run `npm pack` on a machine like this one.',
  );
}

async function runDemo(args: string[]): Promise<void> {
  try {
    parseDemoArguments(args); // before anything is installed
  } catch (error) {
    if (error instanceof DemoUsageError) program.error(error.message, { exitCode: 2 });
    throw error;
  }
  // The user that Postgres runs as cannot access root's home directory.
  process.env.HOODCLOUD_DEMO_FOLDER ||= join(process.getuid?.() === 0 ? sharedCacheDir() : cacheDir(), 'demo');
  await provideStores({ postgres: true, temporalData: join(process.env.HOODCLOUD_DEMO_FOLDER, 'control-plane') });
  const demo = join(import.meta.dirname, 'demo.mjs');
  process.exitCode = (await runVisible(process.execPath, [demo, ...args], { cwd: process.cwd() })).code;
}

const program = hoodcloudProgram(provideStores);
program
  .command('demo')
  .description('upgrade a local four-validator chain, then watch a bad release roll back')
  .argument('[options...]')
  .allowUnknownOption()
  .configureHelp({ formatHelp: () => `Usage: ${DEMO_USAGE}\n` })
  .action(runDemo);
await runProgram(program);
