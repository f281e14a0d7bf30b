import { statSync } from 'node:fs';
import { mkdir, unlink } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { nullOn } from '../../errors/agent-error.ts';
import { removeDurably, removeFolderIfEmpty, replaceFile, syncFolder } from '../../host/atomic-file.ts';
import { bootId, isSameProcess, type ProcessIdentity, stillAlive } from '../../host/process-table.ts';
import { readTextIfThere } from '../../host/read-if-there.ts';
import { readJsonIfIntact } from '../../host/record-file.ts';
import { RuntimeError } from '../contract/runtime-adapter.ts';
import type { ManagerScope } from './manager-scope.ts';
import type { Systemctl } from './systemctl.ts';

const QUERY_TIMEOUT_MS = 10_000;
const DROP_IN = '50-hoodcloud-hold.conf';

/** The content of a hold file: the processes that must exit before the unit starts again, and their boot id. */
interface HoldRecord {
  readonly bootId: string;
  readonly processes: readonly ProcessIdentity[];
}

/**
 * Keeps a unit stopped while it is being upgraded. A drop-in adds the condition that a hold file must not exist. While
 * the file exists, the unit does not start at boot, through `Restart=` or through `systemctl start`.
 *
 * With a record in the file, systemd skips a start without an error, so that the units that require this one survive
 * an upgrade. An empty file fails an assertion instead, which `systemctl start` reports.
 */
export class Hold {
  /** The hold file. */
  readonly path: string;
  /** The drop-in that makes systemd check for the hold file. */
  readonly dropIn: string;
  readonly #dropInContent: string;
  /** Further ancestor directories of the hold file that exist only for hold files. */
  readonly #ownFolders: readonly string[];

  /** @param holdDir directory of the hold file; defaults to that of the scope */
  constructor(unit: string, scope: ManagerScope, holdDir?: string) {
    this.path = join(holdDir ?? scope.holdDir, unit);
    this.#ownFolders = scope.user === null ? [] : [dirname(dirname(this.path))];
    this.dropIn = join(scope.permanentFolder, `${unit}.d`, DROP_IN);
    const folder = holdDir === undefined ? scope.holdDirInUnits : escaped(holdDir);
    const mark = join(folder, escaped(unit));
    this.#dropInContent = `# Written by hoodcloud-agent: a unit stays down while it is upgraded, or while another node signs with its key.\n[Unit]\nConditionFileNotEmpty=!${mark}\nAssertPathExists=!${mark}\n`;
  }

  /** Writes the drop-in. Returns whether systemd needs a reload. */
  async lay(): Promise<boolean> {
    await mkdir(dirname(this.path), { recursive: true, mode: 0o755 });
    if ((await readTextIfThere(this.dropIn)) === this.#dropInContent) return false;
    await mkdir(dirname(this.dropIn), { recursive: true, mode: 0o755 });
    await replaceFile(this.dropIn, this.#dropInContent);
    await syncFolder(dirname(dirname(this.dropIn)));
    return true;
  }

  /** Removes the hold file, the drop-in and their directories if empty. Returns whether systemd needs a reload. */
  async takeAway(): Promise<boolean> {
    await this.release();
    const wasThere = (await readTextIfThere(this.dropIn)) !== null;
    if (wasThere) await removeDurably(this.dropIn);
    for (const folder of [dirname(this.dropIn), dirname(this.path), ...this.#ownFolders])
      await removeFolderIfEmpty(folder);
    return wasThere;
  }

  /**
   * Writes the hold file durably. Running processes listed by an earlier hold file of this boot stay listed.
   * @param refuses makes a start fail with an error, if there is no process to list
   */
  async set(processes: readonly ProcessIdentity[], refuses = false): Promise<void> {
    const known = await this.livingProcesses();
    const more = processes.filter((process) => !known.some((other) => isSameProcess(process, other)));
    const record: HoldRecord = { bootId: await bootId(), processes: [...known, ...more] };
    await replaceFile(this.path, refuses && record.processes.length === 0 ? '' : `${JSON.stringify(record)}\n`);
  }

  /** Removes the hold file durably. */
  async release(): Promise<void> {
    if (await this.isSet()) await removeDurably(this.path);
  }

  /**
   * Removes the hold file and calls `start`. The removal is fsynced in parallel with the start, to save downtime. That
   * is safe: after a power loss the unit is held again and its attempt is still open.
   */
  async releaseFor(start: () => Promise<void>): Promise<void> {
    await unlink(this.path).catch(nullOn('ENOENT'));
    await Promise.all([start(), syncFolder(dirname(this.path))]);
  }

  /** Does not use the thread pool, which would add to the downtime. */
  async isSet(): Promise<boolean> {
    return statSync(this.path, { throwIfNoEntry: false }) !== undefined;
  }

  /**
   * A user instance of systemd checks the hold file with that user's permissions, and ignores a file it cannot see.
   * @throws RuntimeError `hold_not_visible`
   */
  async requireVisible(systemctl: Systemctl): Promise<void> {
    const { user } = systemctl.scope;
    if (user === null) return;
    const seen = await systemctl.call('test', ['-e', this.path], AbortSignal.timeout(QUERY_TIMEOUT_MS));
    if (seen.code === 0) return;
    const sentence = `${user.name} cannot see ${this.path}, so the unit would not be held: make its parent directories world-readable`;
    throw new RuntimeError('hold_not_visible', sentence);
  }

  /** The processes listed in the hold file that are still running. */
  async livingProcesses(): Promise<ProcessIdentity[]> {
    // A hold that an operator made by hand, or a damaged one, still holds but lists no processes.
    const record = await readJsonIfIntact<HoldRecord>(this.path);
    return record?.bootId === (await bootId()) && Array.isArray(record.processes) ? stillAlive(record.processes) : [];
  }
}

/** % introduces a specifier in unit files. */
function escaped(text: string): string {
  return text.replaceAll('%', '%%');
}
