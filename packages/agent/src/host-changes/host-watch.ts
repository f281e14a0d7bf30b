import { existsSync, lstatSync, readdirSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Logger } from 'pino';
import type { AgentConfig, ComponentConfig } from '../config/agent-config.ts';
import { nodeName, nodesOf } from '../config/host-nodes.ts';
import { describeError } from '../errors/agent-error.ts';
import { untilTick } from '../host/timers.ts';
import { isOwnComponent } from '../self-upgrade/own-component.ts';
import type { HostDifference } from '../upgrade/executor/action.ts';
import { attemptInProgress } from '../upgrade/record/attempt-store.ts';
import { differenceText, type HostChanges, serviceNames } from './host-change.ts';

const LOOK_MS = 10_000;
/** Finds what leaves no sign, such as an edited config file of a node. */
const AT_LEAST_EVERY_MS = 3_600_000;
/** A difference may end without a sign, as when a slow node opens its port. */
const RECHECK_MS = 300_000;
/** A plan waits ten seconds for all checks of a host. */
const CHECK_MS = 6_000;
const RUNNING_UNITS = '/run/systemd/units';
const CHANGING_DIRECTORIES = ['/etc/systemd/system', '/run/systemd', '/run/docker/containerd'];

/** Whether systemd or an engine, rather than agent.yaml itself, decides what the component runs. */
export function canChange(component: ComponentConfig): boolean {
  return component.runtime.type !== 'process' && !isOwnComponent(component);
}

/** Compares one component before an upgrade. A comparison that fails is no reason to refuse, and becomes a note. */
export async function differencesNow(node: AgentConfig, component: ComponentConfig): Promise<HostDifference[]> {
  const { changesOfComponent } = await import('./current-changes.ts');
  const unchecked = (why: string): HostDifference[] => [{ text: `agent.yaml was not compared with the host: ${why}` }];
  const compared = changesOfComponent(node, component).then(
    (changes) =>
      changes.map((one) => ({ text: differenceText(one), breaks: one.breaks, port: one.port, inUnit: one.inUnit })),
    (error: unknown) => unchecked(describeError(error).message),
  );
  return Promise.race([compared, sleep(CHECK_MS, unchecked('it took too long'), { ref: false })]);
}

/** Decides when a comparison is worth its cost: once the signs have changed and have then held still for one look. */
export class ComparisonSchedule {
  #seen = '';
  #compared = '';
  #dueAtMs: number;

  constructor(nowMs: number) {
    this.#dueAtMs = nowMs;
  }

  isDue(signs: string, nowMs: number): boolean {
    const isSteady = signs === this.#seen;
    this.#seen = signs;
    return (isSteady && signs !== this.#compared) || nowMs >= this.#dueAtMs;
  }

  done(differs: boolean, nowMs: number): void {
    this.#compared = this.#seen;
    this.#dueAtMs = nowMs + (differs ? RECHECK_MS : AT_LEAST_EVERY_MS);
  }
}

/** Keeps the differences between the host and agent.yaml for the heartbeats of all its nodes. */
export class HostWatch {
  readonly #config: AgentConfig;
  readonly #nodes: readonly AgentConfig[];
  readonly #log: Logger;
  readonly #schedule = new ComparisonSchedule(performance.now());
  #changes: HostChanges = { changed: [], added: [] };

  constructor(config: AgentConfig, log: Logger) {
    this.#config = config;
    this.#nodes = nodesOf(config);
    this.#log = log;
  }

  /** A node's first component also carries the new services, which have no row of their own in the fleet. */
  textsFor(node: AgentConfig, binaryName: string): string[] {
    const { changed, added } = this.#changes;
    const name = nodeName(node);
    const isFirst = node.components[0]?.binary_name === binaryName;
    return [
      ...changed.filter((one) => one.node === name && one.component === binaryName),
      ...added.filter((one) => isFirst && (one.node ?? name) === name),
    ].map(differenceText);
  }

  start(signal: AbortSignal): void {
    const services = this.#nodes.flatMap(({ components }) => components.filter(canChange)).flatMap(serviceNames);
    if (services.length === 0) return;
    const look = async (): Promise<void> => {
      if (signal.aborted) return;
      try {
        if (this.#schedule.isDue(signsOf(services), performance.now())) await this.#compare();
      } catch (error) {
        this.#log.warn({ err: error }, 'could not compare the host with agent.yaml');
        this.#schedule.done(true, performance.now());
      }
      setTimeout(look, untilTick(LOOK_MS)).unref();
    };
    setTimeout(look, LOOK_MS).unref();
  }

  async #compare(): Promise<void> {
    for (const { state_dir } of this.#nodes) {
      // An upgrade changes the host on purpose, and needs the processor.
      if (await attemptInProgress(state_dir)) return;
    }
    const { changesOfHost } = await import('./current-changes.ts');
    this.#changes = await changesOfHost(this.#config);
    this.#schedule.done(this.#changes.changed.length > 0, performance.now());
  }
}

/** Changes when a service or container starts or stops, or units are edited or reloaded. It takes a few system calls. */
function signsOf(services: readonly string[]): string {
  const running = existsSync(RUNNING_UNITS) ? readdirSync(RUNNING_UNITS) : [];
  const paths = [...CHANGING_DIRECTORIES, ...services.map((name) => `${RUNNING_UNITS}/invocation:${name}`)];
  return [
    ...running.filter((name) => /^invocation:(?!user[@-])(.*\.service$|docker-|libpod-)/.test(name)),
    ...paths.map((path) => lstatSync(path, { throwIfNoEntry: false })?.mtimeMs),
  ].join();
}
