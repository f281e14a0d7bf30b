import { type ChildProcess, spawn } from 'node:child_process';
import { closeSync, openSync, readFileSync } from 'node:fs';

const STOP_MS = 60_000;
const LOG_LINES = 25;

/** A child process that a test can start, kill and restart. Its log is kept. */
export class Child {
  readonly name: string;
  readonly #command: readonly [string, ...string[]];
  readonly #env: NodeJS.ProcessEnv;
  readonly #logFile: string;
  #process: ChildProcess | null = null;
  #ended: Promise<void> = Promise.resolve();

  constructor(name: string, command: readonly [string, ...string[]], env: NodeJS.ProcessEnv, logFile: string) {
    this.name = name;
    this.#command = command;
    this.#env = env;
    this.#logFile = logFile;
  }

  get running(): boolean {
    return this.#process !== null;
  }

  get pid(): number {
    const pid = this.#process?.pid;
    if (pid === undefined) throw new Error(`${this.name} does not run`);
    return pid;
  }

  /** All that it ever wrote. */
  log(): string {
    return readFileSync(this.#logFile, 'utf8');
  }

  /** Quoted, because vitest would take a stack in it for the test's own, fail to map it, and lose the error. */
  logTail(): string {
    return this.log().trimEnd().split('\n').slice(-LOG_LINES).join('\n').replace(/^/gm, '| ');
  }

  start(): void {
    if (this.#process) throw new Error(`${this.name} is already running`);
    const log = openSync(this.#logFile, 'a');
    const [program, ...args] = this.#command;
    const child = spawn(program, args, { env: this.#env, stdio: ['ignore', log, log] });
    closeSync(log); // the child has its own copy
    this.#process = child;
    this.#ended = new Promise((resolve) => {
      const end = () => {
        if (this.#process === child) this.#process = null;
        resolve();
      };
      child.once('exit', end);
      child.once('error', end);
    });
  }

  /** Sends SIGKILL, as in a crash. */
  async kill(): Promise<void> {
    this.#process?.kill('SIGKILL');
    await this.#ended;
  }

  /** Stops it gracefully, or kills it after a minute. */
  async stop(): Promise<void> {
    this.#process?.kill('SIGTERM');
    const timer = setTimeout(() => this.#process?.kill('SIGKILL'), STOP_MS);
    await this.#ended;
    clearTimeout(timer);
  }
}
