import { expect, it, vi } from 'vitest';
import { ApiError } from '../api/api-client.ts';
import { followEvents, type LiveState } from './event-feed.ts';

const SOON = { timeout: 30_000 };

/** A mock API. Each entry lists the events that one connection delivers before it breaks. */
function scripted(connections: readonly (readonly string[])[], breaks: Error = new Error('the connection broke')) {
  const asked: string[] = [];
  let next = 0;
  return {
    asked,
    get: async <Answer>() => ({ items: [], next_after: 7 }) as Answer,
    async *events(
      _: string,
      { lastId, signal, onChunk }: { lastId: string; signal: AbortSignal; onChunk: () => void },
    ) {
      asked.push(lastId);
      const brings = connections[next];
      next += 1;
      onChunk();
      for (const id of brings ?? []) yield { id, event: 'x', data: `{"seq":${id}}` };
      if (brings) throw breaks;
      await new Promise((resolve) => signal.addEventListener('abort', resolve));
    },
  };
}

it('starts at the newest event and resumes after the last one received', async () => {
  const api = scripted([['8', '9']]);
  const states: LiveState['kind'][] = [];
  const seen: number[] = [];
  const stop = new AbortController();
  const following = followEvents(
    api,
    { onState: ({ kind }) => states.push(kind), onEvent: ({ seq }) => seen.push(seq) },
    stop.signal,
  );
  await vi.waitFor(() => expect(api.asked).toEqual(['7', '9']), SOON);
  stop.abort();
  await following;
  expect(seen).toEqual([8, 9]);
  expect(states).toEqual(['live', 'lost', 'live']);
});

it('restarts at the newest event if the missed ones have expired', async () => {
  const api = scripted([['8'], []], new ApiError(410, 'Some events are no longer kept.'));
  const stop = new AbortController();
  const following = followEvents(api, { onState: () => undefined, onEvent: () => undefined }, stop.signal);
  await vi.waitFor(() => expect(api.asked).toEqual(['7', '7', '7']), SOON);
  stop.abort();
  await following;
});
