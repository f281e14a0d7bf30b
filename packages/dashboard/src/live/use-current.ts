import type { UseQueryResult } from '@tanstack/react-query';
import { useEffect, useState } from 'react';
import { useLive } from './live.tsx';

/** Twice the slowest poll that this is used with. */
const CURRENT_FOR_MS = 20_000;

/** Whether a polled answer can be shown as the present. A request that hangs, or a tab that slept, reports no error. */
export function useCurrent({ dataUpdatedAt, failureCount }: UseQueryResult): boolean {
  const isLost = useLive().kind === 'lost';
  const [expired, setExpired] = useState<number | null>(null);
  useEffect(() => {
    const timer = setTimeout(() => setExpired(dataUpdatedAt), Math.max(0, dataUpdatedAt + CURRENT_FOR_MS - Date.now()));
    return () => clearTimeout(timer);
  }, [dataUpdatedAt]);
  return !isLost && failureCount === 0 && expired !== dataUpdatedAt && Date.now() - dataUpdatedAt < CURRENT_FOR_MS;
}
