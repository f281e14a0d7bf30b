import { type DestinationStream, pino } from 'pino';
import type { Logger } from '../feature/feature.ts';

/**
 * Creates a logger that writes one JSON object per line, with error stacks under `err`.
 * @param destination defaults to standard output
 */
export function processLog(
  level: string,
  base: Readonly<Record<string, string>>,
  destination?: DestinationStream,
): Logger {
  const options = { level, base: { ...base }, timestamp: pino.stdTimeFunctions.isoTime };
  return destination ? pino(options, destination) : pino(options);
}
