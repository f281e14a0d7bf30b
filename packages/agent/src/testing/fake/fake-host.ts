import { checksumOf } from '../../host/file-hash.ts';
import type { CommandEnd } from '../../host/run-command.ts';
import type { RuntimeStatus } from '../../runtime/contract/runtime-adapter.ts';

/** How a fake artifact behaves when it runs. */
export type FakeBehaviour = 'runs' | 'crashes' | 'slow_to_stop';

export interface FakeProcess {
  readonly pid: number;
  readonly startedAt: number;
  readonly checksum: string;
  /** `path=content` of every config it was started with, sorted. */
  readonly configs: string;
}

interface FakeBackup {
  readonly installed: string | null;
  readonly configs: ReadonlyMap<string, string | null>;
  readonly damaged?: boolean;
}

/**
 * An in-memory host with an installed artifact, a process and backups. Like a real host after an agent crash, it
 * outlives the adapter and executor. It logs every change in `journal`.
 */
export class FakeHost {
  installed: string | null;
  readonly configs = new Map<string, string>();
  readonly downloads = new Map<string, string>();
  acquired: string | null = null;
  readonly backups = new Map<string, FakeBackup>();
  readonly behaviours = new Map<string, FakeBehaviour>();
  /** The results of the next hook commands, in order. Later ones succeed. */
  readonly commandEnds: Partial<CommandEnd>[] = [];
  held = false;
  wanted = false;
  /** The process exited by itself and the service manager does not start it again. */
  gaveUp = false;
  /** What the service manager shows beyond the process, such as whether the service is enabled. */
  shows: Partial<RuntimeStatus> = {};
  restarts = 0;
  process: FakeProcess | null = null;
  /** The process was asked to stop and has not exited yet. */
  stopping = false;
  log: string[] = [];
  /** What was done to the service and its files, in order. */
  readonly journal: string[] = [];
  /** What a release does to real files when it starts. */
  onStart: (checksum: string) => void = () => undefined;
  /** Above every real pid, because the agent reads /proc for the process, and would find a stranger there. */
  #nextPid = 2 ** 22 + 1;

  constructor(installed: string | null) {
    this.installed = installed;
  }

  /** Makes an artifact that can be downloaded; returns its checksum. */
  publish(url: string, content: string, behaviour: FakeBehaviour = 'runs'): string {
    const checksum = checksumOf(content);
    this.downloads.set(url, checksum);
    this.behaviours.set(checksum, behaviour);
    return checksum;
  }

  /** As the service manager does it: a start, or a restart after a crash. */
  spawn(): void {
    if (this.process !== null) throw new Error('two live instances');
    if (this.installed === null) throw new Error('nothing is installed');
    const startedAt = this.#nextPid * 7;
    this.process = { pid: this.#nextPid++, startedAt, checksum: this.installed, configs: this.configText() };
    this.stopping = false;
    this.journal.push(`start ${this.installed}`);
    this.onStart(this.installed);
    this.log.push(`started ${this.installed}`);
    if (this.behaviours.get(this.installed) === 'crashes') this.crash();
  }

  /** Crashes the process. The service manager restarts it unless the service is held or meant to be stopped. */
  crash(): void {
    this.log.push('panic: it crashed');
    this.process = null;
    this.restarts++;
    const comesBack = this.wanted && !this.held && this.behaviours.get(this.installed ?? '') !== 'crashes';
    if (comesBack) this.spawn();
  }

  /** Everything that an undo must restore, as one value to compare. */
  snapshot(): string {
    return `${this.installed} | ${this.configText()}`;
  }

  configText(): string {
    const entries = [...this.configs].sort(([a], [b]) => a.localeCompare(b));
    return entries.map(([path, content]) => `${path}=${content}`).join(', ');
  }
}
