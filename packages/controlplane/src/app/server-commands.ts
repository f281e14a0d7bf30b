import { join, resolve } from 'node:path';
import { createEnrollmentTokenSchema } from '@hoodcloud/contracts/http/enrollment';
import { type Command, InvalidArgumentError } from 'commander';
import { hasEmbeddedDatabase, type LocalState, readState } from '../embedded/data-directory.ts';
import {
  addressing,
  flagsText,
  type Invocation,
  installCommand,
  installedService,
  keeping,
} from '../server/installed-service.ts';
import type { ServerConfig, ServerFlags } from '../server/server-config.ts';
import * as service from '../server/service.ts';

/**
 * Finds or installs the embedded servers, and names them in HOODCLOUD_POSTGRES_NATIVE and HOODCLOUD_TEMPORAL_BIN.
 * @param temporalData the data directory that Temporal is to open; null if no Temporal is needed
 */
export type ProvideStores = (needs: { postgres: boolean; temporalData: string | null }) => Promise<void>;

const say = (line: string): void => void process.stdout.write(`${line}\n`);

function hostCount(text: string): number {
  const count = /^\d+$/.test(text) ? Number(text) : Number.NaN;
  if (createEnrollmentTokenSchema.shape.max_uses.safeParse(count).success) return count;
  throw new InvalidArgumentError('Give a number of hosts, such as 3.');
}

/** Also applies the variables to this process, where the embedded servers are looked up by them. */
async function configure({ flags, env }: Invocation): Promise<ServerConfig> {
  Object.assign(process.env, env);
  return (await import('../server/server-config.ts')).readServerConfig(flags, env);
}

/** The server whose data a command works on. */
function existingServer(flags: ServerFlags): Promise<ServerConfig> {
  return configure(addressing(installedService(), { flags, env: process.env }));
}

/** Runs `work` on the database of this machine's `hoodcloud server`. @returns false if there is none */
export async function onServerDatabase(provide: ProvideStores, work: (url: string) => Promise<void>): Promise<boolean> {
  const config = await existingServer({});
  if (config.databaseUrl === null && !hasEmbeddedDatabase(config.dataDir)) return false;
  await provide({ postgres: true, temporalData: null });
  await (await import('../server/backup/save-backup.ts')).withServerDatabase(config, work);
  return true;
}

/** The flags go with the unit. One that cannot be read must still be removable. */
function reinstallAdvice(): string {
  try {
    const installed = installedService();
    return installed === null ? '' : `\nTo bring it back: ${installCommand(installed)}`;
  } catch (error) {
    if (error instanceof service.ServiceError) return '';
    throw error;
  }
}

/** @param newHosts hosts that have joined before do not count */
async function sayJoinLine({ url, api_key }: LocalState, newHosts: number): Promise<void> {
  const line = await (await import('../server/service.ts')).createJoinLine(url, api_key, newHosts);
  say(`\nWithin an hour, run this as root on each host. It contains a secret.\n\n${line}\n`);
}

/** Adds `server` and its subcommands. Most of their code is loaded on demand, so that the roles do not carry it. */
export function addServerCommands(program: Command, provide: ProvideStores, stopSignal: () => AbortSignal): void {
  const server = program
    .command('server')
    .description('run a small fleet from this machine: every role, embedded Postgres and Temporal, and TLS for hosts')
    .option(
      '--data-dir <directory>',
      'directory for all data; by default hoodcloud-server in /var/lib or ~/.local/share',
    )
    .option('--config-dir <directory>', 'directory with chain files; by default chains in the data directory')
    .option('--advertise <host>', 'name or address that hosts connect to; by default the address of the default route')
    .option('--gateway-listen <host:port>', 'listen address for hosts, with TLS; by default 0.0.0.0:9090')
    .option(
      '--api-listen <host:port>',
      'listen address of the API and dashboard, without TLS; by default 127.0.0.1:8080',
    )
    .option(
      '--log-file <file>',
      'where to log, or - for standard output; by default hoodcloud.log in the data directory',
    )
    .configureHelp({ showGlobalOptions: true });
  const flags = (): ServerFlags => server.optsWithGlobals<ServerFlags>();
  const provideFor = ({ dataDir, databaseUrl, settings }: ServerConfig): Promise<void> =>
    provide({ postgres: databaseUrl === null, temporalData: settings.TEMPORAL_ADDRESS ? null : dataDir });

  server.action(async () => {
    const config = await configure({ flags: flags(), env: process.env });
    await provideFor(config);
    const { runServer } = await import('./server-role.ts');
    await runServer(config, flags().logFile, stopSignal());
  });

  server
    .command('install')
    .description('install and start a systemd service with these flags: for the system as root, else for this user')
    .option('--print', 'print the unit, and change nothing')
    .option('--hosts <count>', 'also print a line that joins this many hosts within an hour', hostCount)
    .option('--reset', 'drop the flags of the installed service, except --data-dir; by default they are kept')
    .action(async ({ print, hosts, reset }: { print?: boolean; hosts?: number; reset?: boolean }) => {
      const installed = installedService();
      const dataDir = installed?.flags.dataDir;
      const kept = reset ? { flags: { ...(dataDir && { dataDir }) }, env: {} } : installed;
      const wanted = keeping(kept, { flags: flags(), env: process.env });
      const config = await configure(wanted);
      const unit = service.unitFor(config, wanted.flags, wanted.env);
      if (print) return void process.stdout.write(unit);
      await provideFor(config); // here, where its progress can be seen
      const { lastAddress } = await import('../server/gateway-identity.ts');
      const earlier = lastAddress(config.dataDir);
      const state = await service.installService(config.dataDir, unit);
      const { url, api_key: apiKey } = state;
      const { logInLocally } = await import('../server/local-login.ts');
      const loggedIn = await logInLocally(config.dataDir, { url, api_key: apiKey }, process.env);
      say(`Installed ${service.unitFile()}; everything is kept in ${config.dataDir}`);
      if (installed !== null) say(`Flags            ${flagsText(wanted.flags)}`);
      say(`Dashboard        ${url}/`);
      say(`API key          ${apiKey}`);
      say(loggedIn ? 'hoodctl          is logged in' : `Log in with      hoodctl login --url ${url}`);
      say(`Log              ${service.journalCommand()}`);
      say('Add a host with  hoodctl join-command');
      if (!(await service.startAtBoot()))
        say('To keep it running after you log out: sudo loginctl enable-linger $USER');
      const address = lastAddress(config.dataDir);
      const moved = earlier !== null && earlier !== address;
      if (moved) say(`\nThe address is now ${address}. Hosts connect to ${earlier} until they run the line below.`);
      if (hosts !== undefined || moved) await sayJoinLine(state, hosts ?? 1);
      say('Ready.');
    });

  server
    .command('upgrade [tarball]')
    .description('save a backup, then restart the service with its flags on the given package, or else on this one')
    .action(async (tarball: string | undefined) => {
      const installed = installedService();
      if (installed === null) {
        throw new service.ServiceError(
          `${service.unitFile()} is not installed. Run this as the user who installed the service.\n` +
            'Without a service, run `hoodcloud server backup`, install the new package and start the server again.',
        );
      }
      if (flagsText({ ...installed.flags, ...flags() }) !== flagsText(installed.flags)) {
        throw new service.ServiceError('An upgrade keeps the flags. Change them with `hoodcloud server install`.');
      }
      const config = await configure(installed);
      await provide({ postgres: true, temporalData: null });
      await (await import('../server/upgrade/upgrade-server.ts')).upgradeServer(installed, config, tarball, say);
    });

  server
    .command('uninstall')
    .description('stop and remove the systemd service; the data is kept')
    .action(async () => {
      const file = service.unitFile();
      const again = reinstallAdvice();
      say((await service.removeService()) ? `Removed ${file}; the data is kept.${again}` : `${file} is not installed.`);
    });

  server
    .command('rotate-ca')
    .description('replace the certificate authority; every host must then run the join line again')
    .action(async () => {
      const config = await existingServer(flags());
      const { rotateAuthority, untilAuthorityServed } = await import('../server/rotate-authority.ts');
      say(`Created a new CA. The earlier one is in ${await rotateAuthority(config)}.`);
      say('A host cannot reconnect until it has run the join line again. Its nodes keep running.');
      const { isRunning } = await import('../server/local-login.ts');
      const state = (await isRunning(config.dataDir)) ? readState(config.dataDir, 'server') : null;
      if (state === null) return say('Start the server, and get the line from: hoodctl join-command');
      await untilAuthorityServed(config.dataDir, state);
      await sayJoinLine(state, 1);
    });

  server
    .command('backup [file]')
    .description('write the database, certificate authority, chain files and settings to one file; safe while running')
    .option('--force', 'overwrite the file')
    .action(async (name: string | undefined, { force = false }: { force?: boolean }) => {
      const config = await existingServer(flags());
      const { backupName, saveBackup } = await import('../server/backup/save-backup.ts');
      const file = resolve(name ?? backupName());
      await provide({ postgres: true, temporalData: null });
      await saveBackup(config, file, force);
      say(`Wrote ${file}. It contains private keys; keep it safe and off this machine.`);
    });

  server
    .command('restore <file>')
    .description('restore a backup while the server is stopped, into the external Postgres if the settings name one')
    .option('--force', 'move existing data aside')
    .action(async (file: string, { force = false }: { force?: boolean }) => {
      const config = await existingServer(flags());
      await provide({ postgres: config.databaseUrl === null, temporalData: null });
      const { flagsForHosts, restoreBackup } = await import('../server/backup/restore-backup.ts');
      const { createdAt, replaced, unusedSettings } = await restoreBackup(config, file, force);
      const external = config.databaseUrl === null ? '' : ' and the external Postgres';
      say(`Restored the backup of ${createdAt} into ${config.dataDir}${external}.`);
      say(`Its chain files are in ${join(config.dataDir, 'chains')}.`);
      if (replaced) say(`The earlier data is in ${replaced}; delete it when you no longer need it.`);
      if (unusedSettings) say(`The backup's settings are not in use; they are in ${unusedSettings}.`);
      const restored = await existingServer(flags()); // now with the backup's settings
      const next = `hoodcloud server install ${flagsText({ ...flagsForHosts(restored), ...flags() })}`;
      say(`Stop the old server if it still runs, then start this one: ${next.trimEnd()}`);
    });
}
