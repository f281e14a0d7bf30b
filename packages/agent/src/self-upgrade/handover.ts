import { randomUUID } from 'node:crypto';
import { mkdir, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { fromJson, type JsonValue, toJson } from '@bufbuild/protobuf';
import {
  type Command,
  type CommandResult,
  CommandResultSchema,
  CommandSchema,
} from '@hoodcloud/contracts/wire/agent-v1';
import { replaceFile, syncFolder } from '../host/atomic-file.ts';
import { bootId, readProcess } from '../host/process-table.ts';
import { readTextIfThere } from '../host/read-if-there.ts';
import { readJson, readJsonIfIntact, writeJson } from '../host/record-file.ts';
import { openOperations } from '../upgrade/record/attempt-record.ts';
import type { AttemptStore } from '../upgrade/record/attempt-store.ts';
import { selfUpgradeFolder } from './own-component.ts';

/** A command to upgrade the agent itself, as it is passed to the upgrade process. */
export interface Handover {
  readonly command: Command;
  /** Host's clock, milliseconds since the epoch. */
  readonly deadlineAtMs: number;
  /** The installation that received the command. Any other installation ignores it. */
  readonly installId: string;
  /** The `state_dir` of the node that received the command. Agents before 0.3.0 do not record it. */
  readonly nodeDir?: string;
}

/** Stores the request and result of an agent upgrade on disk, because the writer may exit before they are read. */
export class Handovers {
  readonly #stateDir: string;
  readonly #folder: string;

  constructor(stateDir: string) {
    this.#stateDir = stateDir;
    this.#folder = selfUpgradeFolder(stateDir);
  }

  /** A copy of the agent that received the request. It performs the upgrade, whatever happens to the installed one. */
  get program(): string {
    return join(this.#folder, 'hoodcloud-agent');
  }

  /** Creates the directory for the request's files. */
  async create(): Promise<void> {
    await mkdir(this.#folder, { recursive: true, mode: 0o700 });
    await syncFolder(this.#stateDir);
  }

  /** Null if there is none. An unreadable file is quarantined, and the attempt records show what it started. */
  async order(): Promise<Handover | null> {
    const read = await this.#read('order.json');
    if (read === null) return null;
    const { command, ...rest } = read as unknown as Omit<Handover, 'command'> & {
      command: JsonValue;
    };
    return { command: fromJson(CommandSchema, command), ...rest };
  }

  /** On the disk when it resolves. */
  async give({ command, ...rest }: Handover): Promise<void> {
    await rm(join(this.#folder, 'result.json'), { force: true });
    await writeJson(join(this.#folder, 'order.json'), { command: toJson(CommandSchema, command), ...rest });
  }

  /** Null until the upgrade has finished. */
  async result(): Promise<CommandResult | null> {
    const read = await this.#read('result.json');
    return read === null ? null : fromJson(CommandResultSchema, read);
  }

  /** On the disk when it resolves. */
  async answer(result: CommandResult): Promise<void> {
    await writeJson(join(this.#folder, 'result.json'), toJson(CommandResultSchema, result));
  }

  /** Removes the request, the result and the copy of the agent. */
  async clear(): Promise<void> {
    await rm(this.#folder, { recursive: true, force: true });
    await syncFolder(this.#stateDir);
  }

  /** Identifies this installation of the agent. The package creates the id, or else this method does. */
  async installId(): Promise<string> {
    const path = join(this.#stateDir, 'install-id');
    const known = (await readTextIfThere(path))?.trim();
    if (known) return known;
    const id = randomUUID();
    await replaceFile(path, `${id}\n`);
    return id;
  }

  async #read(name: string): Promise<JsonValue | null> {
    const path = join(this.#folder, name);
    try {
      return await readJson<JsonValue>(path);
    } catch (error) {
      if (!(error instanceof SyntaxError)) throw error;
      await rename(path, `${path}.unreadable`); // disk corruption must not be fatal
      return null;
    }
  }
}

/**
 * Drops open attempts on the agent itself when it is uninstalled, so that a later installation does not resume them.
 * @param binaryName the agent's own `binary_name`
 */
export async function abandonOwnAttempts(store: AttemptStore, binaryName: string): Promise<void> {
  for (const record of await store.list()) {
    const open = record.binaryName === binaryName ? openOperations(record) : [];
    for (const [operation] of open) delete record.operations[operation];
    if (open.length > 0) await store.save(record);
  }
}

/** The agent process that most recently had a session. It shows that an upgraded agent has reconnected. */
interface SessionMark {
  readonly pid: number;
  readonly startedAt: number;
  readonly bootId: string;
}

function pathIn(stateDir: string): string {
  return join(stateDir, 'session.json');
}

/** Written by the agent at each welcome. */
export async function markSession(stateDir: string): Promise<void> {
  const own = await readProcess(process.pid);
  const mark: SessionMark = { pid: process.pid, startedAt: own?.startedAt ?? 0, bootId: await bootId() };
  await replaceFile(pathIn(stateDir), `${JSON.stringify(mark)}\n`);
}

/** Whether this very process has had a session with the gateway. */
export async function hadSession(stateDir: string, pid: number, startedAt: number): Promise<boolean> {
  const mark = await readJsonIfIntact<SessionMark>(pathIn(stateDir));
  return mark !== null && mark.pid === pid && mark.startedAt === startedAt && mark.bootId === (await bootId());
}
