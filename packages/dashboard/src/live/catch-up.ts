import type { QueryClient } from '@tanstack/react-query';
import { ApiError } from '../api/api-client.ts';

const TRY_AGAIN_MS = 1000;

/**
 * After a reconnect, drops inactive queries and refetches the active ones until all have a response. The page counts as
 * live only after that, so stale data is never presented as current.
 * @returns false if `signal` aborted it
 */
export async function catchUp(client: QueryClient, signal: AbortSignal): Promise<boolean> {
  client.removeQueries({ type: 'inactive' });
  while (!signal.aborted) {
    await client.invalidateQueries();
    if (!signal.aborted && isAnswered(client)) return true;
    await new Promise((resolve) => setTimeout(resolve, TRY_AGAIN_MS));
  }
  return false;
}

/** A 4xx counts as a response, because the resource may have been deleted. */
function isAnswered(client: QueryClient): boolean {
  const shown = client.getQueryCache().findAll({ type: 'active' });
  return shown.every(
    ({ state: { error } }) => error === null || (error instanceof ApiError && isRefusal(error.status)),
  );
}

function isRefusal(status: number): boolean {
  return status >= 400 && status < 500;
}
