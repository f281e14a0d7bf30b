import { constants } from 'node:fs';
import { basename, join } from 'node:path';
import { isKeyOrSigningState } from '@hoodcloud/domain/node/key-files';
import { orNullOn } from '../errors/agent-error.ts';
import { firstBytes } from '../host/file-type.ts';
import { NOT_THERE } from '../host/read-if-there.ts';
import { resolveLinks } from '../host/resolve-links.ts';

/** What a checkpoint may save and restore. Paths are relative to `dataDir`, and `*` matches within a name. */
export interface Scope {
  readonly dataDir: string;
  /** Empty: everything. A directory outside `dataDir` is absolute. */
  readonly paths: readonly string[];
  readonly exclude: readonly string[];
  /** Absolute paths that stay live, such as the binary and the configs. */
  readonly livePaths: readonly string[];
  /** Names that stay live wherever they are. */
  readonly liveNames: readonly string[];
  /** Absent in records of 0.3.0, which lack the symlinks to directories within linked data. Those must stay live. */
  readonly savesInnerLinks?: true;
}

/** `above`: a directory that is not covered itself, but may contain something that is. */
export type Coverage = 'covered' | 'above' | 'outside';

/** The agent's own files, and what is never part of a database. */
const NEVER_DATA =
  /^\.(upgrade-|download-|.*\.release\.json$|.*hoodcloud)|^(lost\+found|\.zfs|\.snapshots|logs|cosmovisor)$/;
/** Sei's Autobahn keeps what else it has signed beside these files. */
export const AUTOBAHN_VOTES: RegExp = /^inner_[ab]\.pb$/;
/** Among chain data these names mean votes, in any format. In a release or a config they need not. */
const VOTES = /^autobahn$|^priv_validator|^last[-_]vote|^safety[-_](data|rules|state)/;
const MOST_KEY_BYTES = 16 * 1024;
const MOST_CONFIG_BYTES = 256 * 1024;

export function coverageOf({ paths, exclude }: Scope): (path: string) => Coverage {
  const [allowed, excluded] = [paths.map(segmentPatterns), exclude.map(segmentPatterns)];
  return (path) => {
    const names = path === '' ? [] : path.split('/');
    const fits = (pattern: RegExp[]): boolean => names.every((name, at) => pattern[at]?.test(name) ?? true);
    const covers = (pattern: RegExp[]): boolean => pattern.length <= names.length && fits(pattern);
    if (excluded.some(covers)) return 'outside';
    if (allowed.length === 0 || allowed.some(covers)) return 'covered';
    return allowed.some(fits) ? 'above' : 'outside';
  };
}

function segmentPatterns(pattern: string): RegExp[] {
  const names = pattern.replace(/\/+$/, '').split('/');
  return names.map((name) => new RegExp(`^${name.replace(/[^\w*]/g, '\\$&').replace(/\*+/g, '.*')}$`, 's'));
}

export function isNeverData(name: string): boolean {
  return NEVER_DATA.test(name);
}

export function hasLiveName({ liveNames }: Scope, name: string): boolean {
  return liveNames.includes(name) || isKeyOrSigningState(name) || VOTES.test(name) || AUTOBAHN_VOTES.test(name);
}

/** A flag or an environment variable can give a key or a signing state any name, but not another content. */
export function holdsKeyOrSigningState(path: string, size: number): boolean {
  if (size === 0 || size > MOST_KEY_BYTES) return false;
  const text = beginningOf(path, MOST_KEY_BYTES).trimStart();
  if (text.startsWith('-----BEGIN')) return text.includes('PRIVATE KEY');
  if (!text.startsWith('{')) return false;
  const isSignState = ['height', 'round', 'step'].every((field) => text.includes(`"${field}"`));
  return isSignState || /"(priv_key|private_key|secret_key|kdf|safety_data|signed_attestations)"/.test(text);
}

/**
 * Adds what CometBFT's config says now. Its files are kept by name, because a container sees them under another path.
 * The config is in `../config` if the data directory is the home's `data`.
 */
export function withNodeConfig(scope: Scope): Scope {
  const settings = [scope.dataDir, join(scope.dataDir, '..')].flatMap((home) => {
    const text = beginningOf(resolveLinks(join(home, 'config', 'config.toml')), MOST_CONFIG_BYTES);
    const lines = text.matchAll(/^\s*"?([\w-]*(?:key|state)[-_]file|db[-_]dir)"?\s*=\s*["']([^"'\n]+)["']/gm);
    return [...lines].map(([, key = '', value = '']) => ({
      isDatabase: key.startsWith('db'),
      path: resolveLinks(value.startsWith('/') ? value : join(home, value)),
      name: basename(value),
    }));
  });
  const files = settings.filter(({ isDatabase }) => !isDatabase);
  const inside = `${resolveLinks(scope.dataDir)}/`;
  const databases = settings.filter(({ isDatabase, path }) => isDatabase && path.startsWith(inside));
  return {
    ...scope,
    paths:
      scope.paths.length === 0
        ? []
        : [...new Set([...scope.paths, ...databases.map(({ path }) => path.slice(inside.length))])],
    livePaths: [...new Set([...scope.livePaths, ...files.map(({ path }) => path)])],
    liveNames: [...new Set([...scope.liveNames, ...files.map(({ name }) => name)])],
  };
}

/** Empty if the file is not there. */
export function beginningOf(path: string, bytes: number): string {
  return orNullOn([...NOT_THERE, 'ESPIPE'], () => firstBytes(path, bytes, constants.O_NOFOLLOW))?.toString() ?? '';
}
