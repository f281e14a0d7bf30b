import { existsSync } from 'node:fs';
import { AgentError, describeError } from '../../errors/agent-error.ts';
import { namesInFolder } from '../../host/read-if-there.ts';
import { isWithin } from '../../host/resolve-links.ts';
import { type SystemUser, systemUser } from '../../runtime/service/service-identity.ts';
import { Systemctl } from '../../runtime/systemd/systemctl.ts';
import { readProperties } from '../../runtime/systemd/unit-values.ts';
import { splitQuoted } from '../commands/shell-words.ts';
import { environmentFileOf, execStartOf, variablesOf } from '../commands/unit-command.ts';
import type { Account, Service } from '../facts/host-facts.ts';
import { readAs } from './read-files.ts';
import type { HostProcess } from './read-processes.ts';

const TIMEOUT_MS = 60_000;
const PROPERTIES = [
  ...['Id', 'LoadState', 'ActiveState', 'UnitFileState', 'FragmentPath', 'ControlGroup', 'Type', 'Transient'],
  ...['RemainAfterExit', 'ExecStart', 'Environment', 'EnvironmentFiles', 'WorkingDirectory', 'RootDirectory'],
  ...['User', 'DynamicUser', 'NeedDaemonReload'],
];
const ROOT: Account = { uid: 0, gid: 0, home: '/root' };
const NOBODY: Account = { uid: 65_534, gid: 65_534, home: '/' };
const SYSTEM_PATH = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';
/** Templates are not units, and a user's service manager contains that user's units. */
const NOT_A_SERVICE = /@\.service$|^user@\d+\.service$/;

/** The services of the system and of each user whose service manager runs. Adds to `gaps` what cannot be read. */
export async function readUnits(
  processes: readonly HostProcess[],
  gaps: string[],
  only?: readonly string[],
): Promise<Service[]> {
  if (!existsSync('/run/systemd/system')) return [];
  const system = new Systemctl();
  const services = await unitsOf(system, processes, only);
  for (const uid of (await namesInFolder('/run/user')).filter((name) =>
    existsSync(`/run/user/${name}/systemd/private`),
  )) {
    try {
      services.push(...(await unitsOf(system.forUser(uid), processes, only)));
    } catch (error) {
      gaps.push(`The units of user ${uid} were not examined: ${describeError(error).message}`);
    }
  }
  return services;
}

async function unitsOf(
  systemctl: Systemctl,
  processes: readonly HostProcess[],
  only?: readonly string[],
): Promise<Service[]> {
  const run = async (...args: string[]): Promise<string> => {
    const { code, stdout, stderr } = await systemctl.call(
      'systemctl',
      ['--no-pager', ...args],
      AbortSignal.timeout(TIMEOUT_MS),
    );
    if (code !== 0) throw new AgentError('systemd_unreachable', `systemctl ${args[0]} failed: ${stderr.trim()}`);
    return stdout;
  };
  const loaded = only ? '' : await run('list-units', '--all', '--type=service', '--plain', '--no-legend', '--full');
  // systemd forgets a unit that is stopped and disabled. Those that an operator wrote may still be nodes.
  const folders = systemctl.scope.unitFolders.filter((folder) => !/^\/(usr\/lib|run)\//.test(folder));
  const prefix = systemctl.scope.user ? `${systemctl.scope.user.name}/` : '';
  const written =
    only?.filter((name) => name.startsWith(prefix)).map((name) => name.slice(prefix.length)) ??
    (await Promise.all(folders.map(namesInFolder))).flat();
  const names = [...new Set([...(loaded.match(/\S+\.service(?= )/g) ?? []), ...written])].filter(
    (name) => /^[\w:.\\-]+(@[\w:.@\\-]+)?\.service$/.test(name) && !NOT_A_SERVICE.test(name),
  );
  if (names.length === 0) return [];
  const units = (await run('show', '-p', PROPERTIES.join(','), '--', ...names)).split('\n\n').map(readProperties);
  const byId = new Map(
    units.filter((unit) => unit.get('LoadState') !== 'not-found').map((unit) => [unit.get('Id'), unit]),
  );
  const services = await Promise.all(
    [...byId.values()].map((unit) => serviceOf(unit, systemctl.scope.user, processes)),
  );
  return services.sort((one, other) => one.name.localeCompare(other.name));
}

async function serviceOf(
  properties: ReadonlyMap<string, string>,
  manager: SystemUser | null,
  all: readonly HostProcess[],
): Promise<Service> {
  const value = (name: string): string => properties.get(name) ?? '';
  const unit = value('Id');
  const group = value('ControlGroup');
  const processes = all.filter(
    ({ controlGroups }) => group.length > 1 && controlGroups.some((one) => isWithin(group, one)),
  );
  const account = manager ?? accountOf(value('User'), value('DynamicUser') === 'yes');
  const env: Record<string, string> = {
    PATH: SYSTEM_PATH,
    HOME: account.home,
    ...(value('User') || manager ? { USER: manager?.name ?? value('User') } : {}),
    ...variablesOf(splitQuoted(value('Environment'))),
  };
  const isOneshot = value('Type') === 'oneshot';
  for (const [, path = ''] of value('EnvironmentFiles').matchAll(/^(.+) \(ignore_errors=\w+\)$/gm)) {
    Object.assign(env, environmentFileOf((await readAs(path, manager ?? ROOT))?.toString('utf8') ?? ''));
  }
  const argv = execStartOf(value('ExecStart'), env);
  const directory = value('WorkingDirectory').replace(/^[!-]/, '');
  const cwd = directory === '~' || (directory === '' && manager) ? account.home : directory || '/';
  const network = processes.find((one) => one.network !== null)?.network;
  const isActive = value('ActiveState') !== 'inactive';
  return {
    name: manager ? `${manager.name}/${unit}` : unit,
    runtime: { type: 'systemd', unit, ...(manager && { user: manager.name }) },
    processes,
    // A job that has finished, such as a backup, is not a node whatever it ran.
    command: argv === null || (isOneshot && !isActive) ? null : { argv, env, cwd },
    account,
    isInUse: isActive || value('UnitFileState').startsWith('enabled'),
    needsReload: value('NeedDaemonReload') === 'yes',
    isPackaged: /^\/(usr\/)?lib\/|^\/run\/systemd\/generator/.test(value('FragmentPath')),
    obstacle: obstacleOf(value, manager),
    root: value('RootDirectory') || '/',
    network: network ? { id: network, addresses: [], aliases: [], published: [] } : null,
    container: null,
  };
}

function accountOf(user: string, isDynamic: boolean): Account {
  if (user === '') return isDynamic ? NOBODY : ROOT;
  try {
    return systemUser(user);
  } catch {
    return NOBODY; // a dynamic user, or one from a directory service
  }
}

function obstacleOf(value: (name: string) => string, manager: SystemUser | null): string | null {
  if (value('LoadState') !== 'loaded') return `cannot be started, because its unit is ${value('LoadState')}.`;
  if (value('Transient') === 'yes')
    return 'is a transient unit, which disappears when it stops. Write a unit file for it.';
  if (value('Type') === 'oneshot' || value('RemainAfterExit') === 'yes') {
    return 'has Type=oneshot or RemainAfterExit=yes, so systemd does not track the node. Use Type=simple or forking.';
  }
  if (manager !== null && !existsSync(`/var/lib/systemd/linger/${manager.name}`)) {
    return `stops when ${manager.name} logs out. Run \`loginctl enable-linger ${manager.name}\`.`;
  }
  return null;
}
