/** A validator key on a node's disk. */
export interface StoredKey {
  readonly path: string;
  /** As its client reports it, or else a digest. */
  readonly id: string;
}

/** The id of a wallet whose public keys are encrypted too. */
export const SEALED = 'sealed';

/** What is known of the keys of one process. */
export interface KeyInventory {
  /** What it could have read at its start. A key among these that it did not load is a backup, or is disabled. */
  readonly atStart: readonly StoredKey[];
  /** Those that it last said it has; absent if it has never said. */
  readonly loaded?: readonly string[] | undefined;
  /** Those that it had, and has given up. */
  readonly dropped: readonly string[];
}

export function withLoaded<T extends KeyInventory>(inventory: T, loaded: readonly string[]): T {
  const dropped = new Set([...inventory.dropped, ...(inventory.loaded ?? [])]);
  for (const id of loaded) dropped.delete(id);
  return { ...inventory, loaded, dropped: [...dropped] };
}

/**
 * The keys that a restart may add. A key that was removed through the client's API returns if its file has stayed.
 * @param isRestored for an undo: the failed release may have moved or dropped keys, and those are the node's own
 */
export function addedKeys(inventory: KeyInventory, now: readonly StoredKey[], isRestored: boolean): StoredKey[] {
  const [loaded, dropped] = [new Set(inventory.loaded), new Set(inventory.dropped)];
  // Prysm reloads its wallet whenever that changes.
  if (loaded.size > 0) loaded.add(SEALED);
  const nameOf = ({ path, id }: StoredKey): string => (isRestored ? id : `${id} ${path}`);
  const atStart = new Set(inventory.atStart.map(nameOf));
  return now.filter((key) => !loaded.has(key.id) && (dropped.has(key.id) ? !isRestored : !atStart.has(nameOf(key))));
}

/** Those of the keys that are on the disk, or may be in a sealed wallet there. */
export function amongStored(ids: readonly string[], stored: readonly StoredKey[]): string[] {
  const present = new Set(stored.map(({ id }) => id));
  return ids.filter((id) => present.has(id) || present.has(SEALED));
}
