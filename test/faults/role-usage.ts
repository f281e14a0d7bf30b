import { setTimeout as sleep } from 'node:timers/promises';
import { type ControlPlane, ROLES, type Role } from '../e2e/stack/control-plane.ts';
import { hourlySlope, type Sample, settledLives } from './slope.ts';

const SAMPLE_MS = 5_000;
const ANSWER_MS = 2_000;
/** A new process fills its caches, which is not a leak, and one minute of samples is only noise. */
const SETTLED = { warmSeconds: 60, leastSeconds: 240 };

type ByRole<T> = Readonly<Record<Role, T>>;

/** The resource usage that each role reports. */
export interface Usage {
  readonly peakRssMb: ByRole<number>;
  readonly peakHandles: ByRole<number>;
  /** Growth in MB per hour after warm-up. Null if no process ran long enough, as when roles are killed. */
  readonly rssSlope: ByRole<number | null>;
  /** The same of file handles. */
  readonly handlesSlope: ByRole<number | null>;
}

interface Life {
  readonly rss: Sample[];
  readonly handles: Sample[];
}

/** Samples `/metrics` of every role, across restarts. */
export class RoleUsage {
  readonly #plane: ControlPlane;
  /** By role and by when the process began. */
  readonly #lives = new Map<Role, Map<number, Life>>(ROLES.map((role) => [role, new Map()]));

  readonly #settled: typeof SETTLED;

  /** @param settled the warm-up time, and the shortest period over which growth is measured */
  constructor(plane: ControlPlane, settled = SETTLED) {
    this.#plane = plane;
    this.#settled = settled;
  }

  /** @param also called with every sample */
  async watch(signal: AbortSignal, also: () => Promise<void>): Promise<void> {
    while (!signal.aborted) {
      await sleep(SAMPLE_MS);
      await Promise.all([...ROLES.map((role) => this.#look(role)), also()]);
    }
  }

  seen(): Usage {
    const each = <T>(of: (lives: readonly Life[]) => T) =>
      Object.fromEntries(ROLES.map((role) => [role, of([...(this.#lives.get(role)?.values() ?? [])])])) as ByRole<T>;
    const most = (samples: readonly Sample[]) => Math.max(0, ...samples.map(({ value }) => value));
    const slope = (lives: readonly (readonly Sample[])[]) => hourlySlope(settledLives(lives, this.#settled));
    return {
      peakRssMb: each((lives) => Math.round(most(lives.flatMap(({ rss }) => rss)))),
      peakHandles: each((lives) => most(lives.flatMap(({ handles }) => handles))),
      rssSlope: each((lives) => slope(lives.map(({ rss }) => rss))),
      handlesSlope: each((lives) => slope(lives.map(({ handles }) => handles))),
    };
  }

  /** A role that is down, or is killed while it responds, is sampled next time. */
  async #look(role: Role): Promise<void> {
    if (!this.#plane.role(role).running) return;
    const url = `http://${this.#plane.metricsAddress(role)}/metrics`;
    const text = await fetch(url, { signal: AbortSignal.timeout(ANSWER_MS) })
      .then((response) => (response.ok ? response.text() : null))
      .catch(() => null);
    if (text === null) return;
    const began = gauge(text, 'process_start_time_seconds');
    const life = this.#lifeOf(role, began);
    const at = Date.now() / 1000 - began;
    life.rss.push({ at, value: gauge(text, 'process_resident_memory_bytes') / 2 ** 20 });
    life.handles.push({ at, value: gauge(text, 'process_open_fds') });
  }

  #lifeOf(role: Role, began: number): Life {
    const lives = this.#lives.get(role) ?? new Map<number, Life>();
    const life = lives.get(began) ?? { rss: [], handles: [] };
    lives.set(began, life);
    return life;
  }
}

/** @throws Error when the metric is missing */
function gauge(text: string, name: string): number {
  const value = new RegExp(`^${name} (\\S+)$`, 'm').exec(text)?.[1];
  if (value === undefined) throw new Error(`/metrics does not contain ${name}`);
  return Number(value);
}
