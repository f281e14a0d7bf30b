import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { RuntimeError } from '../contract/runtime-adapter.ts';
import type { SystemUser } from '../service/service-identity.ts';

/** The systemd instance that runs a unit (system or user), and its directories. */
export interface ManagerScope {
  /** Null for the system instance. */
  readonly user: SystemUser | null;
  /**
   * systemd's private D-Bus socket. Null for a user instance: its user could point that path at any socket of the host,
   * so root does not connect to it.
   */
  readonly busSocket: string | null;
  /** Directory for persistent drop-ins. It is root-owned for user units too, and never in a user's home. */
  readonly permanentFolder: string;
  /** Directory for drop-ins that last until the next reboot. */
  readonly runtimeFolder: string;
  /** The unit search path (systemd.unit(5)), without generator output, which is rewritten at each reload. */
  readonly unitFolders: readonly string[];
  /** Default directory for hold files. */
  readonly holdDir: string;
  /** `holdDir` as written in a unit file. It uses a specifier, since one drop-in applies to every user. */
  readonly holdDirInUnits: string;
  /** Directory for marker files that last until the next reboot. */
  readonly bootDir: string;
}

const ADMINISTRATORS = ['/etc/systemd', '/run/systemd', '/usr/local/lib/systemd', '/usr/lib/systemd'];
const HOLD_DIR = '/var/lib/hoodcloud/hold';
/** Outside the agent's root-only state directory, because the user's systemd must see the hold file. */
const USERS_HOLD_DIR = '/var/lib/hoodcloud-hold';
const BOOT_DIR = '/run/hoodcloud';

export const MACHINE_SCOPE: ManagerScope = {
  user: null,
  busSocket: '/run/systemd/private',
  permanentFolder: '/etc/systemd/system',
  runtimeFolder: '/run/systemd/system',
  unitFolders: [
    ...ADMINISTRATORS.map((folder) => join(folder, 'system')),
    '/etc/systemd/system.control',
    '/run/systemd/system.control',
    '/run/systemd/transient',
  ],
  holdDir: HOLD_DIR,
  holdDirInUnits: HOLD_DIR,
  bootDir: BOOT_DIR,
};

export function userScope(user: SystemUser): ManagerScope {
  const own = [
    join(user.home, '.config/systemd'),
    join(user.home, '.local/share/systemd'),
    `${runtimeDirOf(user)}/systemd`,
  ];
  return {
    user,
    busSocket: null,
    permanentFolder: '/etc/systemd/user',
    runtimeFolder: '/run/systemd/user',
    unitFolders: [...ADMINISTRATORS, ...own].flatMap((folder) => [
      join(folder, 'user'),
      join(folder, 'user.control'),
      join(folder, 'transient'),
    ]),
    holdDir: join(USERS_HOLD_DIR, user.name),
    holdDirInUnits: join(USERS_HOLD_DIR, '%u'),
    bootDir: join(BOOT_DIR, user.name),
  };
}

/** `$XDG_RUNTIME_DIR`, which `systemctl --user` needs to reach the user's systemd. */
export function runtimeDirOf({ uid }: SystemUser): string {
  return `/run/user/${uid}`;
}

/**
 * Without lingering, a user's systemd and its units start at login and stop at the last logout.
 * @throws RuntimeError `no_linger`
 */
export function requireLinger({ user }: ManagerScope): void {
  if (user === null || existsSync(join('/var/lib/systemd/linger', user.name))) return;
  const sentence = `units of ${user.name} stop when that user logs out and do not start at boot: run \`loginctl enable-linger ${user.name}\``;
  throw new RuntimeError('no_linger', sentence);
}
