import { scopeSchema } from '@hoodcloud/contracts/http/scopes';
import { Command } from 'commander';
import manifest from '../../package.json' with { type: 'json' };
import { confirmApiKey, createApiKey } from '../auth/api-keys.ts';
import { grantScope } from '../auth/scope-grants.ts';
import { type Config, ConfigError, readConfig, readDevConfig } from '../config/config.ts';
import { configReference, configSummary, configWarnings } from '../config/config-reference.ts';
import { settingsFrom } from '../config/config-sources.ts';
import { type Database, openDatabase, openPool } from '../db/database.ts';
import { migrate } from '../db/migrate.ts';
import { dataDirOf } from '../embedded/data-directory.ts';
import { processLog } from '../telemetry/process-log.ts';
import { countOwnProcess } from '../telemetry/registry.ts';
import { type RoleName, runRole } from './run-role.ts';
import { addServerCommands, onServerDatabase, type ProvideStores } from './server-commands.ts';

const ACTOR = 'system:command-line';

const ROLES: Readonly<Record<RoleName, string>> = {
  api: 'serve the HTTP API',
  gateway: 'accept connections from agents',
  worker: 'run workflows and activities',
  reconciler: 'run the background loops: relays, health validation, expiry, cleanup',
};

/** Errors whose message says what to do, so that a stack trace would only hide it. */
const EXPLAINED =
  /^(BACKUP|DATA_DIRECTORY|SERVICE|STORE_NOT_READY|TEMPORAL_DATA|TEMPORAL_PROGRAM_MISSING|E[A-Z]{3,12})$/;

/**
 * The `hoodcloud` command.
 * @param provideStores by default the environment must name the embedded servers, as `npm start` arranges
 */
export function hoodcloudProgram(provideStores: ProvideStores = () => Promise.resolve()): Command {
  const program = new Command('hoodcloud')
    .description(
      'The control plane. Settings come from the environment and a file; `hoodcloud config reference` lists them.',
    )
    .option('--config <file>', 'YAML settings file (or HOODCLOUD_CONFIG); environment variables take precedence')
    .version(manifest.version);

  addServerCommands(program, provideStores, stopSignal);

  for (const [name, description] of Object.entries(ROLES) as [RoleName, string][]) {
    program
      .command(name)
      .description(description)
      .action(async () => {
        const config = configured();
        const log = processLog(config.logLevel, { role: name, instance: config.instance });
        countOwnProcess();
        await runRole(name, config, log, stopSignal());
      });
  }

  program
    .command('create-api-key <name>')
    .description('create an API key with the admin scope and print it; it is shown only once')
    .action((name: string) =>
      withDatabase(async (db) => {
        const { key } = await createApiKey(db, { name, createdBy: ACTOR });
        process.stdout.write(`${key}\n`);
      }),
    );

  program
    .command('confirm-api-key <name>')
    .description('confirm that someone other than its creator holds a key, so that it counts as a second person')
    .action((name: string) =>
      withDatabase(async (db) => {
        const found = await db.transaction().execute((tx) => confirmApiKey(tx, name, ACTOR));
        if (!found) program.error(`There is no valid key ${JSON.stringify(name)}. See: hoodctl api-key list`);
        process.stdout.write('The key now counts as a person of its own.\n');
      }),
    );

  program
    .command('grant-scope <subject> <scope>')
    .description('grant read, operate or admin to the user whose JWT has this subject ("sub")')
    .action((subject: string, scope: string) =>
      withDatabase(async (db) => {
        await grantScope(db, { subject, scope: scopeSchema.parse(scope), actor: ACTOR });
        process.stdout.write(`${subject} has ${scope}\n`);
      }),
    );

  program
    .command('migrate')
    .description('migrate the database to the latest schema')
    .action(async () => {
      const { databaseUrl, logLevel, instance } = configured();
      const log = processLog(logLevel, { role: 'migrate', instance });
      const onIdleError = (error: Error) => log.warn({ err: error }, 'database connection lost');
      const db = openDatabase(openPool(databaseUrl, { max: 1, onIdleError }));
      try {
        const ran = await migrate(db);
        log.info(
          { migrations: ran },
          ran.length === 0 ? 'the schema is already up to date' : `${ran.length} migrations ran`,
        );
      } finally {
        await db.destroy();
      }
    });

  program
    .command('dev')
    .description('run every role in one process, with Postgres and Temporal as child processes')
    .option('--data-dir <directory>', 'directory for data that persists between runs')
    .option('--config-dir <directory>', 'directory with chain profiles, templates and upgrade manifests')
    .action(async (flags: { dataDir?: string; configDir?: string }) => {
      const dev = readDevConfig({
        ...process.env,
        ...(flags.dataDir && { HOODCLOUD_DATA_DIR: flags.dataDir }),
        ...(flags.configDir && { HOODCLOUD_CONFIG_DIR: flags.configDir }),
      });
      await provideStores({ postgres: true, temporalData: dataDirOf('dev', dev.dataDir) });
      const { runDev } = await import('./dev-role.ts');
      await runDev(dev, stopSignal());
    });

  const config = program.command('config').description('validate or list the settings');
  config
    .command('check')
    .description('validate the settings; print any errors and exit with code 2')
    .action(() => {
      for (const warning of configWarnings(configured())) process.stderr.write(`Warning: ${warning}\n`);
      process.stdout.write(`${configSummary(settings()).join('\n')}\nThe settings are valid.\n`);
    });
  config
    .command('reference')
    .description('print every setting with its default, as Markdown')
    .action(() => void process.stdout.write(configReference()));

  function settings(): Record<string, string> {
    return settingsFrom(process.env, program.opts<{ config?: string }>().config);
  }

  function configured(): Config {
    return readConfig(settings());
  }

  async function withDatabase(work: (db: Database) => Promise<void>): Promise<void> {
    const onIdleError = (error: Error) => void process.stderr.write(`database: ${error.message}\n`);
    const workAt = async (url: string): Promise<void> => {
      const db = openDatabase(openPool(url, { max: 1, onIdleError }));
      try {
        await work(db);
      } finally {
        await db.destroy();
      }
    };
    if (settings().DATABASE_URL === undefined && (await onServerDatabase(provideStores, workAt))) return;
    await workAt(configured().databaseUrl);
  }

  return program;
}

/** Aborts on SIGTERM or SIGINT. A second signal exits immediately. */
function stopSignal(): AbortSignal {
  const controller = new AbortController();
  for (const signal of ['SIGTERM', 'SIGINT'] as const) {
    process.on(signal, () => {
      if (controller.signal.aborted) process.exit(130);
      controller.abort();
    });
  }
  return controller.signal;
}

/** Runs the command line, and turns an error into a message and an exit code. */
export async function runProgram(program: Command): Promise<void> {
  try {
    await program.parseAsync();
  } catch (error) {
    process.stderr.write(`hoodcloud: ${describe(error)}\n`);
    process.exitCode = error instanceof ConfigError ? 2 : 1;
  }
}

function describe(error: unknown): string | undefined {
  if (!(error instanceof Error)) return String(error);
  const explained = error instanceof ConfigError || ('code' in error && EXPLAINED.test(String(error.code)));
  return (explained && error.message) || error.stack;
}
