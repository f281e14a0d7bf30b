import { addedKeys, amongStored, type KeyInventory, SEALED, withLoaded } from '@hoodcloud/domain/guards/key-inventory';
import { changedKeySetting, type KeySetting } from '@hoodcloud/domain/guards/key-settings';
import { ageMs, type ProcessIdentity } from '../../host/process-table.ts';
import type { KeysInUse, StartCheck } from '../../lifecycle/managed-service.ts';
import type { StateFile } from '../../lifecycle/state-file.ts';
import type { StartDefinition } from '../../runtime/contract/start-definition.ts';
import { settingsOf } from './defined-settings.ts';
import { type DefinedService, type ProcessStart, readStart, threadedPrograms } from './process-start.ts';
import { type KeyPlaces, StoredKeys } from './stored-keys.ts';

/** A start script, or the client itself, may write keys for this long after its start. */
const STARTING_MS = 10_000;
/** A start script may take this long to start the client. */
const SETTLING_MS = 60_000;

/** What the last process of a service was started with. */
export interface StartedWith extends KeyInventory {
  readonly process: string;
  /** Null for a program that cannot sign. */
  readonly settings: readonly KeySetting[] | null;
  readonly userHome: string | undefined;
  readonly places: KeyPlaces;
  /** The program that its script has started, if it loads keystores. */
  readonly client?: string | undefined;
  /** Those of `loaded` that no other node may have. */
  readonly localKeys?: readonly string[] | undefined;
  /** The local keys of the process that an upgrade has replaced, until a later one lists its own. */
  readonly expected?: { readonly keys: readonly string[]; readonly loadedBy: string } | undefined;
  /** Those that were expected, and that no process has listed since. */
  readonly lost?: readonly string[] | undefined;
  /** Those on the disk at the start of the last process that has listed its keys. */
  readonly offered?: readonly string[] | undefined;
}

export interface KeyedService extends DefinedService {
  readonly record: StateFile<StartedWith | null>;
}

/** Compares what a service would load at its next start with what its last process was started with. */
export class ServiceKeys {
  readonly service: KeyedService;
  readonly #stored = new StoredKeys();
  #settled = '';

  constructor(service: KeyedService) {
    this.service = service;
  }

  /** @param isCometBft its key file is followed exactly, so only its settings matter here */
  async follow(node: ProcessIdentity, isCometBft: boolean, inUse?: KeysInUse): Promise<void> {
    const { record } = this.service;
    const process = `${node.pid} ${node.startedAt}`;
    const age = process === this.#settled ? SETTLING_MS : await ageMs(node);
    if (process !== this.#settled) {
      await this.#learn(process, node.pid, age, isCometBft);
      // A script that is still at work has yet to show its client.
      if (age > SETTLING_MS && (await threadedPrograms(node.pid)).length > 0) this.#settled = process;
    }
    // An earlier answer may be that of the previous process.
    const known = inUse && !isCometBft && age > STARTING_MS ? record.read() : null;
    if (!inUse || known?.process !== process || known.settings === null) return;
    const isSuccessor = known.expected?.loadedBy !== process;
    const owed = [...(known.lost ?? []), ...((isSuccessor && known.expected?.keys) || [])];
    const listed = new Set(inUse.all);
    const offered = known.atStart.map(({ id }) => id).filter((id) => id !== SEALED);
    // A standby's release may ignore what it was given. Beside keys that sign, a new keystore is taken for a backup.
    const earlier = new Set(inUse.isEmpty ? (known.offered ?? offered) : offered);
    owed.push(...offered.filter((id) => !earlier.has(id)));
    await record.write({
      ...withLoaded(known, inUse.all),
      localKeys: inUse.local,
      expected: isSuccessor ? undefined : known.expected,
      lost: amongStored([...new Set(owed)], known.atStart).filter((id) => !listed.has(id)),
      offered,
    });
  }

  async expectKeys(): Promise<void> {
    const known = this.service.record.read();
    if (known?.localKeys?.length)
      await this.service.record.write({ ...known, expected: { keys: known.localKeys, loadedBy: known.process } });
  }

  lostKeys(): readonly string[] {
    return this.service.record.read()?.lost ?? [];
  }

  async #learn(process: string, pid: number, age: number, isCometBft: boolean): Promise<void> {
    const { record } = this.service;
    const startedAtMs = Date.now() - age;
    const { args, shown, userHome, definition, places } = await readStart(this.service, pid, isCometBft);
    if (args.length === 0) return; // it has just exited
    const last = record.read();
    const same = last?.process === process ? last : null;
    const settings =
      same?.settings ?? (definition && (await this.#inEffect(definition, { args, shown, userHome }, startedAtMs)));
    // A key that is moved into place keeps its times, so the first look after the start is the one to believe.
    const isFirstLook = JSON.stringify(same?.places) !== JSON.stringify(places);
    const [client = last?.client] = places.homes.length > 0 ? await threadedPrograms(pid) : [];
    if (!isFirstLook && same?.settings === settings && same.client === client && age > SETTLING_MS) return;
    const earlier = new Set(last?.atStart.map(({ path, id }) => `${id} ${path}`));
    const wasThere = (atMs: number): boolean => atMs < startedAtMs + STARTING_MS && (isFirstLook || atMs > startedAtMs);
    const found = (await this.#stored.list(places))
      .filter(({ path, id, writtenAtMs }) => (earlier.has(`${id} ${path}`) ? isFirstLook : wasThere(writtenAtMs)))
      .map(({ path, id }) => ({ path, id }));
    const atStart = [...(isFirstLook ? [] : (same?.atStart ?? [])), ...found];
    const kept = same ?? { dropped: [], expected: last?.expected, lost: last?.lost, offered: last?.offered };
    await record.write({ ...kept, process, settings, userHome, places, client, atStart });
  }

  /** Of a file that was edited after the start, only the process can tell what it said before. */
  async #inEffect(
    definition: StartDefinition,
    { args, shown, userHome }: Pick<ProcessStart, 'args' | 'shown' | 'userHome'>,
    startedAtMs: number,
  ): Promise<KeySetting[]> {
    const defined = await settingsOf(definition, this.service.program, userHome);
    const isShown = (value: string): boolean =>
      /[$%`~]/.test(value) || [...args, ...shown.map((one) => one.value)].some((word) => word.includes(value));
    const kept = defined.filter(({ editedAtMs, value }) => editedAtMs < startedAtMs || isShown(value));
    // A wrapper may add flags of its own, so only a command that names the program shows that one was taken out.
    const command = definition.parts.find(
      ({ text }) => text.startsWith(`${args[0]} `) && !/[$%]|\bsh |bash /.test(text),
    );
    const isGone = ({ name, kind }: KeySetting): boolean =>
      name.startsWith('--') && kind !== 'home' && !defined.some((one) => one.kind === kind);
    const gone = command && command.editedAtMs > startedAtMs ? shown.filter(isGone) : [];
    return [...kept, ...gone].map(({ kind, name, value }) => ({ kind, name, value }));
  }

  /** Where the next start would find another key, for a message; null if it would not. */
  async newKey(isRestored: boolean, home?: string): Promise<string | null> {
    const { record, program, dataDir } = this.service;
    const known = record.read();
    if (known === null) return null;
    const [added] = addedKeys(known, await this.#stored.list(known.places), isRestored);
    if (added) return added.path;
    const definition = known.settings && (await this.service.definition());
    if (known.settings === null || definition === null) return null;
    const now = await settingsOf(definition, program, known.userHome);
    const isOwnHome = (path: string): boolean => definition.hostPath(path) === (home ?? dataDir);
    const changed = changedKeySetting({ before: known.settings, now, isOwnHome, isRestored });
    return changed && `${changed.name} has changed`;
  }

  /** For keystores, which no client makes up by itself. Null for a program that loads none. */
  startCheck(): StartCheck | null {
    const known = this.service.record.read();
    if (known === null || known.places.homes.length === 0) return null;
    return async (status) => {
      const { mainPid, nodeProcess } = status.companions?.find(({ unit }) => unit === this.service.name) ?? status;
      const pid = nodeProcess?.pid ?? mainPid;
      if (pid === null) return 'own';
      // Before the keys, which a script writes before it starts the client.
      const hasClient = known.client === undefined || (await threadedPrograms(pid)).includes(known.client);
      const found = await this.#stored.list((await readStart(this.service, pid, false)).places);
      const added = addedKeys(known, found, true).find(({ id }) => id === SEALED || /^[\da-f]{16}$/.test(id));
      if (added) return { pid, key: added.path };
      return hasClient ? 'own' : 'unknown';
    };
  }

  /** Null if its client has never listed its keys. */
  async nextKeys(): Promise<string[] | null> {
    const known = this.service.record.read();
    if (known === null || (known.localKeys === undefined && !known.lost?.length)) return null;
    const stored = await this.#stored.list(known.places);
    const returning = amongStored(known.lost ?? [], stored);
    const added = addedKeys(known, stored, false).map(({ id }) => id);
    return [...(known.localKeys ?? known.expected?.keys ?? []), ...returning, ...added.filter((id) => id !== SEALED)];
  }
}
