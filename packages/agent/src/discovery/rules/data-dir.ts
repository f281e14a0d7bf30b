import { join } from 'node:path';
import { isWithin } from '../../host/resolve-links.ts';
import { fileOf } from '../facts/host-facts.ts';
import { chainOf } from './chain.ts';
import type { ClientSettings } from './client-settings.ts';

/** A data directory as the service sees it. */
export interface DataDir {
  readonly path: string;
  /** The process has one of the client's databases open in it. */
  readonly isOpen: boolean;
}

/**
 * Finds the data directory, and reads the config files on the way. It takes two rounds, because a config file may name
 * the directory or the chain, and the directory may hold the config file.
 */
export async function locate(settings: ClientSettings): Promise<DataDir | null> {
  let found: DataDir | null = null;
  for (let round = 0; round < 2; round++) {
    await settings.readFiles();
    const { id, name } = chainOf(settings.client.chain, settings.value(settings.client.chain.name));
    if (id !== null) Object.assign(settings.variables, { network: name }, settings.client.chain.variables?.[id]);
    found = await findDataDir(settings);
    if (found !== null) settings.variables.data_dir = found.path;
  }
  return found;
}

async function findDataDir(settings: ClientSettings): Promise<DataDir | null> {
  const { host, service, client, invocation } = settings;
  const open = invocation.process?.openFiles ?? [];
  const isDataDir = async (path: string): Promise<boolean> => {
    const required = await Promise.all(
      (client.required_files ?? []).map((name) => fileOf(host, service, join(path, name))),
    );
    return (await fileOf(host, service, path))?.kind === 'directory' && !required.includes(null);
  };
  const hasOpen = async (path: string): Promise<boolean> => {
    const real = (await fileOf(host, service, path))?.realPath;
    return real !== undefined && open.some((file) => isWithin(real, file));
  };

  const explicit = settings.explicit(client.data_dir);
  const defaults = explicit === undefined && !settings.isIncomplete ? settings.defaults(client.data_dir) : [];
  const configured = (explicit ? [explicit] : defaults).flatMap((path) => settings.absolute(path) ?? []);
  const databases = client.databases ?? [];
  const inUse = databases.flatMap((name) =>
    open.flatMap((file) => (file.includes(`/${name}/`) ? [file.slice(0, file.lastIndexOf(`/${name}/`))] : [])),
  );
  for (const path of new Set([...configured, ...inUse])) {
    const opened = await Promise.all(databases.map((name) => hasOpen(join(path, name))));
    if (opened.includes(true) && (await isDataDir(path))) return { path, isOpen: true };
  }
  if (inUse.length > 0) return null;
  for (const path of configured) {
    // A default directory may be left over from an earlier run with other settings.
    const isUsed = explicit !== undefined || !open.some(isDatabaseFile) || (await hasOpen(path));
    if (isUsed && (await isDataDir(path))) return { path, isOpen: false };
  }
  return null;
}

/** Files that embedded databases keep open. */
export function isDatabaseFile(path: string): boolean {
  return /\/(LOCK|\.lock|MANIFEST-\d+|mdbx\.(dat|lck)|(data|lock)\.mdb|[^/]+\.(ldb|sst))$/.test(path);
}
