import { parseDuration } from '@hoodcloud/domain/time/duration-text';
import { InvalidArgumentError } from 'commander';

/** @returns milliseconds */
export function duration(text: string): number {
  const ms = parseDuration(text);
  if (ms !== null) return ms;
  throw new InvalidArgumentError('It must be a number with its unit: 500ms, 90s, 5m or 2h.');
}
