import { text } from 'node:stream/consumers';
import type { ContainerView, DockerApi } from './docker-api.ts';

/** A Docker event of a container. */
export interface ContainerEvent {
  readonly action: 'kill' | 'stop' | 'die';
  /** The signal number of a `kill`; null when Docker does not report it. */
  readonly signal: number | null;
}

interface DockerEvent {
  readonly Action: ContainerEvent['action'];
  readonly Actor?: { readonly Attributes?: { readonly signal?: string } };
  readonly timeNano: number;
}

/**
 * The signals and the exit of a container's latest run, if Docker still has them: it keeps a few hundred events in
 * memory. The query has a resolution of seconds, so events of the previous run are filtered out.
 */
export function eventsOfRun(engine: DockerApi, { Id, Name, State }: ContainerView): Promise<ContainerEvent[]> {
  const startedAtMs = Date.parse(State.StartedAt);
  const since = Math.floor(startedAtMs / 1000);
  const until = (Date.now() + 1) / 1000;
  const filters = JSON.stringify({ container: [Id], event: ['kill', 'stop', 'die'] });
  return engine.call(`read the events of ${Name.slice(1)}`, null, async (docker, options) => {
    const stream = await docker.getEvents({ since, until, filters, ...options });
    return (await text(stream))
      .split('\n')
      .filter((line) => line.trim() !== '')
      .map((line) => JSON.parse(line) as DockerEvent)
      .filter(({ timeNano }) => timeNano / 1e6 >= startedAtMs)
      .map(({ Action, Actor }) => ({ action: Action, signal: Number(Actor?.Attributes?.signal) || null }));
  });
}
