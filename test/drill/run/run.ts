import { setTimeout as sleep } from 'node:timers/promises';
import type { Host } from '@hoodcloud/testkit/host-lab/lab-host';
import type { Circumstance, Deed, Goal, History, Said, Sample } from '../history/history.ts';
import { listen } from '../history/listener.ts';
import { Observer } from '../history/observer.ts';
import { CHAIN, type Fleet } from '../lab/fleet.ts';
import { FIRST } from '../lab/runtimes.ts';
import { RELEASES, type ReleaseKind } from './releases.ts';

const LOOK_MS = 500;
const LISTEN_MS = 3_000;
const PAUSED_SECONDS = 30;
/** A node's turn takes less, even on a busy machine. */
const NO_PROGRESS_SECONDS = 120;
/** The one setting that is not the default. */
export const HEALTH_WAIT = ['--health-wait', '10s'];

/** Only a watch may be interrupted. Another command that is slow on a busy machine would look refused. */
function isWatch(words: readonly string[]): boolean {
  const watchesByDefault = words[1] === 'upgrade' && !words.includes('--no-watch');
  return words[0] === 'hoodctl' && (watchesByDefault || words.includes('--watch'));
}

/** A fleet under observation, and the hands of its operator. */
export class Run {
  readonly fleet: Fleet;
  readonly history: History;
  /** The flags that declare the fork, once there is one. A fixed release needs them too. */
  forkFlags: readonly string[] = [];
  /** The `hoodctl` command that controls the operation. */
  subject: 'rollout' | 'group' = 'rollout';
  /** How long the operator watches a command before turning to the manual, unless its rollout is moving. */
  patienceSeconds = 420;
  /** The blocks that disturbances need before a fork that is already planned. */
  delayBlocks = 0;
  readonly #startedMs = performance.now();
  readonly #ended = new AbortController();
  #said: Said | null = null;
  #schema = 0;

  constructor(fleet: Fleet, history: History) {
    this.fleet = fleet;
    this.history = history;
    history.validatorKey = fleet.validatorKey;
    history.releases[FIRST.Release] = 'good';
    const observer = new Observer(fleet.others[0] as Host, fleet.validatorKey);
    void this.#repeat(LISTEN_MS, async () => {
      this.#said = await listen(fleet.server.api).catch(() => null);
    });
    void this.#repeat(LOOK_MS, async () => {
      const at = this.now;
      history.samples.push({ at, ...(await observer.look(fleet.ours)), said: this.#said });
    });
  }

  get now(): number {
    return Math.round(performance.now() - this.#startedMs) / 1000;
  }

  get latest(): Sample {
    return this.history.samples.at(-1) as Sample;
  }

  /** Ends the observation. Every wait then rejects. */
  end(): void {
    this.#ended.abort();
  }

  wait(seconds: number): Promise<void> {
    return sleep(seconds * 1000, undefined, { signal: this.#ended.signal });
  }

  /** Waits for a new sample of which this holds. @returns false if none came in time */
  async sees(seconds: number, holds: (sample: Sample) => unknown): Promise<boolean> {
    for (const from = this.now; this.now < from + seconds; await this.wait(0.1)) {
      if (this.history.samples.length > 0 && this.latest.at >= from && holds(this.latest)) return true;
    }
    return false;
  }

  /** For what the lab owes, never the product. @throws Error, and the run then does not count */
  async needs(what: string, holds: (sample: Sample) => unknown, seconds = 180): Promise<void> {
    if (!(await this.sees(seconds, holds))) throw new Error(`waited ${seconds} s for ${what}`);
  }

  note(text: string): void {
    this.history.deeds.push({ at: this.now, text });
  }

  /** @returns what ends it */
  declare(circumstance: Circumstance, node?: string): () => void {
    const span = { circumstance, node, from: this.now };
    this.history.spans.push(span);
    return () => void Object.assign(span, { to: this.now });
  }

  /** That every node that has joined by now gets into this state. */
  goal(state: Goal['state']): Goal {
    return { nodes: this.fleet.ours.map(({ name }) => name), state };
  }

  /** Types a command, by default on the server, and records its result. A plan that only warns is started anyway. */
  async type(
    words: readonly string[],
    { host = this.fleet.server.host, ...claims }: Pick<Deed, 'goal' | 'isAdvised'> & { host?: Host } = {},
  ): Promise<{ exitCode: number; output: string }> {
    const text = words.join(' ').replace(/ --(release-url|checksum|image) \S+/g, '');
    this.note(text);
    const pidFile = `/run/command-${this.history.deeds.length}.pid`;
    const limit = this.patienceSeconds * (isWatch(words) ? 2 : 1);
    const script = `echo $$ >${pidFile}; exec timeout --foreground ${limit} "$@" 2>&1`;
    const running = host.exec('sh', '-lc', script, 'sh', ...words);
    const signal = isWatch(words) && (await this.#givesUp(running));
    if (signal) await host.exec('pkill', `-${signal}`, '--pidfile', pidFile);
    const { code, stdout } = await running;
    const result = { exitCode: code, output: stdout };
    this.history.deeds.push({ at: this.now, text, ...result, ...claims });
    // This process serves the releases, and a busy machine can starve it.
    if (code !== 0 && stdout.includes(`Connect Timeout Error (attempted address: ${this.fleet.site.address},`))
      throw new Error(`the release site did not answer "${text}"`);
    // Otherwise the release would never be installed, and the hosts' own guards never be tried.
    const anyway = /or start anyway: (hoodctl .*)/.exec(stdout)?.[1];
    return anyway === undefined ? result : this.type(anyway.split(' '), { host, ...claims });
  }

  /** For a command without which the scenario does not take place. @throws Error */
  async must(...words: string[]): Promise<void> {
    const { exitCode, output } = await this.type(words);
    if (exitCode !== 0) throw new Error(`${words.join(' ')} exited with ${exitCode}: ${output.trim().slice(-500)}`);
  }

  /** Publishes a release. Those from v2 on know the plan `v2`. @returns the command that installs it */
  async release(version: string, kind: ReleaseKind): Promise<string[]> {
    const migrates = kind === 'migrates-one-way';
    if (migrates) this.#schema += 1;
    const build = { Trait: kind, Schema: this.#schema, Plans: version.startsWith('v1.') ? '' : 'v2' };
    const source = await this.fleet.runtime.publish({
      Release: version,
      ...(kind === 'old-build' ? { Version: FIRST.Release } : build),
    });
    this.history.releases[version] = RELEASES[kind];
    if (kind === 'crashes-at-once' || kind === 'crashes-later') this.history.crashing?.push(version);
    const notes = migrates ? ['--migration', 'breaking', '--recovery-plan', 'resync', '--acknowledge-state-risk'] : [];
    return ['hoodctl', 'upgrade', CHAIN, version, '--component', 'forkd', ...source, ...notes, ...HEALTH_WAIT, '--yes'];
  }

  /**
   * A watch waits out a stalled check, but its operator knows when the release is at fault. Nobody leaves a rollout that
   * is only slow.
   * @returns the signal that ends the watch, or null if it has ended. `ALRM` tells `timeout` that the time is up
   */
  async #givesUp(command: Promise<unknown>): Promise<'INT' | 'ALRM' | null> {
    const began = this.now;
    let [pausedSince, movedAt, statuses] = [began, began, ''];
    while (!(await Promise.race([command.then(() => true), sleep(1_000, false)]))) {
      const { now } = this;
      const rollout = this.latest.said?.rollout;
      if (rollout?.status !== 'paused' || this.history.releases[rollout.version] !== 'bad') pausedSince = now;
      const seen = rollout ? JSON.stringify(rollout.nodes) : statuses;
      if (seen !== statuses) [movedAt, statuses] = [now, seen];
      if (now >= pausedSince + PAUSED_SECONDS) return 'INT';
      if (now >= Math.max(began + this.patienceSeconds, movedAt + NO_PROGRESS_SECONDS)) return 'ALRM';
    }
    return null;
  }

  async #repeat(pauseMs: number, step: () => Promise<void>): Promise<void> {
    while (!this.#ended.signal.aborted) await Promise.all([step(), sleep(pauseMs)]);
  }
}
