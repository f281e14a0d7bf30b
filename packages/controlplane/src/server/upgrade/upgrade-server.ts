import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';
import * as tar from 'tar';
import { z } from 'zod';
import manifest from '../../../package.json' with { type: 'json' };
import { backupName, saveBackup } from '../backup/save-backup.ts';
import { flagsText, type InstalledService, installCommand, quoted } from '../installed-service.ts';
import type { ServerConfig } from '../server-config.ts';
import { isSetting, journalCommand, ownProgram, ServiceError, stopCommand } from '../service.ts';
import { EarlierRelease } from './earlier-release.ts';

const PACKAGE = 'hoodcloud-rollout';
const [PACKAGE_FILE, PLATFORM_FILE] = ['package/package.json', 'package/dist/package/postgres/package.json'];

/**
 * Saves a backup, installs the tarball over the service's package, and restarts the service with its flags. If
 * that fails, the earlier release is put back.
 * @param tarball without it, the service is switched to the program that is running this
 * @throws ServiceError, BackupError
 */
export async function upgradeServer(
  service: InstalledService,
  server: ServerConfig,
  tarball: string | undefined,
  say: (line: string) => void,
): Promise<void> {
  const version = tarball === undefined ? manifest.version : await versionToInstall(tarball);
  const source = tarball === undefined ? null : { file: resolve(tarball), prefix: npmPrefixOf(service) };
  const folder = join(server.dataDir, 'backups');
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  const backup = join(folder, backupName());
  await saveBackup(server, backup, false);
  say(`Backup           ${backup}`);
  say(`Upgrading to     ${version}`);
  const earlier = earlierRelease(service, source?.prefix);
  await earlier?.keep();
  const env = environmentFor(service);
  if (source !== null) {
    await installPackage(source.file, source.prefix).catch((error: unknown) => {
      earlier?.discard();
      throw error;
    });
  }
  // The new release writes its own unit, and finds the Temporal that it needs before it stops the service.
  const [node = '', ...args] = source === null ? ownProgram() : [process.execPath, service.script];
  const install = spawn(node, [...args, 'server', 'install'], { stdio: 'inherit', env });
  if ((await once(install, 'exit'))[0] === 0) return earlier?.discard();
  const byHand = `${stopCommand()} && hoodcloud server restore ${quoted(backup)} --force ${flagsText(service.flags)} && ${installCommand(service)}`;
  if (earlier === null) {
    throw new ServiceError(
      'The upgrade did not finish. Fix the cause above, and run `hoodcloud server install`.\n' +
        `To roll back instead, install the earlier package and run: ${byHand}`,
    );
  }
  say('Rolling back to the earlier release.');
  const wasRestored = await earlier.putBack(server, backup, env).catch((cause: Error) => {
    throw new ServiceError(
      `The upgrade failed, and the earlier release did not start again: ${cause.message.trim()}\n` +
        `To restore the backup, with that release and an empty database if it is external, run: ${byHand}`,
      { cause },
    );
  });
  const data = wasRestored
    ? `on the backup. Changes made during the upgrade are lost; the newer data was moved aside in ${server.dataDir}`
    : 'with all of its data';
  throw new ServiceError(`The upgrade failed. The earlier release runs again, ${data}.\nSee why: ${journalCommand()}`);
}

/**
 * @param prefix npm's, if the upgrade installs a package there
 * @returns null if the operator has installed the new release over it
 */
function earlierRelease(service: InstalledService, prefix: string | undefined): EarlierRelease | null {
  if (prefix === undefined) return ownProgram().at(-1) === service.script ? null : new EarlierRelease(service, null);
  const [installed, copy] = [join(prefix, 'lib/node_modules', PACKAGE), join(prefix, 'lib', `.${PACKAGE}.earlier`)];
  return new EarlierRelease(service, { installed, copy });
}

/** An upgrade changes no setting, whatever this shell has set. Its proxy and session bus are still needed. */
function environmentFor({ env }: InstalledService): NodeJS.ProcessEnv {
  const isOurs = (name: string): boolean => isSetting(name) || /^HOODCLOUD_(?!TEMPORAL_(URL|SHA256)$)/.test(name);
  return { ...Object.fromEntries(Object.entries(process.env).filter(([name]) => !isOurs(name))), ...env };
}

/**
 * Checks a tarball before it replaces the files of a working server.
 * @throws ServiceError when it is something else, damaged, older, or for another platform
 */
export async function versionToInstall(tarball: string): Promise<string> {
  const refuse = (problem: string): ServiceError => new ServiceError(`${tarball} ${problem}. Nothing was changed.`);
  const { version, os, cpu } = await readPackage(tarball).catch((error: Error) => {
    const why = error instanceof z.ZodError ? '' : ` (${error.message})`;
    throw refuse(`is not a tarball of ${PACKAGE} from \`npm pack\`${why}`);
  });
  if (!os.includes(process.platform) || !cpu.includes(process.arch)) {
    throw refuse(`was packed for ${os} ${cpu}, and this machine is ${process.platform} ${process.arch}`);
  }
  const release = (text: string): string => text.replace(/[-+].*/, '');
  if (release(version).localeCompare(release(manifest.version), 'en', { numeric: true }) < 0) {
    throw refuse(`has version ${version}, which cannot open the data of ${manifest.version}`);
  }
  return version;
}

async function readPackage(file: string): Promise<{ version: string; os: string[]; cpu: string[] }> {
  const texts = new Map<string, string>();
  const onEntry = async (entry: tar.ReadEntry): Promise<void> => void texts.set(entry.path, await entry.text());
  const filter = (path: string): boolean => path === PACKAGE_FILE || path === PLATFORM_FILE;
  await tar.list({ file, strict: true, filter, onEntry });
  const json = (path: string): unknown => JSON.parse(texts.get(path) ?? 'null');
  return {
    ...z.object({ name: z.literal(PACKAGE), version: z.string() }).parse(json(PACKAGE_FILE)),
    ...z.object({ os: z.array(z.string()), cpu: z.array(z.string()) }).parse(json(PLATFORM_FILE)),
  };
}

function npmPrefixOf({ script }: InstalledService): string {
  const at = script.lastIndexOf(`/lib/node_modules/${PACKAGE}/`);
  if (at >= 0) return script.slice(0, at) || '/';
  throw new ServiceError(
    `The service runs ${script}, which \`npm install -g\` did not install. Install the new release yourself, and run its \`hoodcloud server upgrade\` without an argument.`,
  );
}

async function installPackage(file: string, prefix: string): Promise<void> {
  try {
    await promisify(execFile)('npm', [
      'install',
      '--global',
      '--offline',
      '--loglevel=error',
      '--prefix',
      prefix,
      file,
    ]);
  } catch (cause) {
    const { stderr, message } = cause as Error & { stderr?: string };
    throw new ServiceError(
      `npm could not install into ${prefix} (${(stderr?.trim() || message).split('\n')[0]}). The service was not restarted.\n` +
        'Install the tarball with `npm install -g`, then run `hoodcloud server upgrade` without an argument.',
      { cause },
    );
  }
}
