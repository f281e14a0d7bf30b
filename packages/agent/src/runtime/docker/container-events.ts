import { text } from 'node:stream/consumers';
import type { ContainerView, Engine } from './engine.ts';

/** Something that the engine did to a container, or saw it do. */
export interface ContainerEvent {
  readonly action: 'kill' | 'stop' | 'die';
  /** Number of the signal of a `kill`; null when the engine does not name it. */
  readonly signal: number | null;
}

interface EngineEvent {
  readonly Action: ContainerEvent['action'];
  readonly Actor?: { readonly Attributes?: { readonly signal?: string } };
  readonly timeNano: number;
}

/**
 * The signals and the exit of a container's latest run, as far as the engine remembers them: it keeps a few hundred events,
 * in memory. Asked for whole seconds, it also returns the end of the run before, when that was a moment ago.
 */
export function eventsOfRun(engine: Engine, { Id, Name, State }: ContainerView): Promise<ContainerEvent[]> {
  const startedAtMs = Date.parse(State.StartedAt);
  const since = Math.floor(startedAtMs / 1000);
  const until = (Date.now() + 1) / 1000;
  const filters = JSON.stringify({ container: [Id], event: ['kill', 'stop', 'die'] });
  return engine.call(`read the events of ${Name.slice(1)}`, null, async (docker, options) => {
    const stream = await docker.getEvents({ since, until, filters, ...options });
    return (await text(stream))
      .split('\n')
      .filter((line) => line.trim() !== '')
      .map((line) => JSON.parse(line) as EngineEvent)
      .filter(({ timeNano }) => timeNano / 1e6 >= startedAtMs)
      .map(({ Action, Actor }) => ({ action: Action, signal: Number(Actor?.Attributes?.signal) || null }));
  });
}
