import { dirname, join, resolve } from 'node:path';
import { linkTextOf } from '../../host/read-if-there.ts';

const BEHIND_CURRENT = /^(.*)\/cosmovisor\/current\/(bin\/[^/]+)$/;
const MAX_LINKS = 8;
/** The bytes that Go's `url.PathEscape` leaves as they are. */
const UNESCAPED = /[A-Za-z0-9\-_.~$&+=:@]/;

/** Absolute paths of a node that is laid out for Cosmovisor. */
export interface CosmovisorLayout {
  /** `DAEMON_HOME` */
  readonly home: string;
  /** The link to the release that runs. */
  readonly current: string;
  readonly upgrades: string;
  /** From a release's directory to its binary: `bin/DAEMON_NAME`. */
  readonly inside: string;
}

/** Recognises an install path that is, or is a link to, `HOME/cosmovisor/current/bin/NAME`. */
export async function findLayout(installPath: string): Promise<CosmovisorLayout | null> {
  let path: string | null = resolve(installPath);
  for (let links = 0; path !== null && links < MAX_LINKS; links++) {
    const [, home, inside] = BEHIND_CURRENT.exec(path) ?? [];
    if (home !== undefined && inside !== undefined) {
      const root = `${home}/cosmovisor`;
      return { home: home || '/', current: join(root, 'current'), upgrades: join(root, 'upgrades'), inside };
    }
    path = await linkTarget(path);
  }
  return null;
}

/** The name of a plan's directory in `upgrades`; null for a name that would lead out of it. */
export function planDirectoryName(planName: string, keepsCase: boolean): string | null {
  const bytes = [...Buffer.from(keepsCase ? planName : planName.toLowerCase())];
  const name = bytes.map(escapeByte).join('');
  return ['', '.', '..'].includes(name) || name.length > 255 ? null : name;
}

/** Where a link points, as an absolute path; null when the path is no link. */
export async function linkTarget(path: string): Promise<string | null> {
  const text = await linkTextOf(path);
  return text && resolve(dirname(path), text);
}

function escapeByte(byte: number): string {
  const character = String.fromCharCode(byte);
  return UNESCAPED.test(character) ? character : `%${byte.toString(16).toUpperCase().padStart(2, '0')}`;
}
