import type { FastifyInstance } from 'fastify';
import type { Database } from '../db/database.ts';

/** Each role runs one part of every feature: api the routes, worker the activities, reconciler the loops. */
export interface Feature {
  readonly name: string;
  readonly routes?: (api: FastifyInstance) => void;
  /** Temporal activities by their name in the specification. */
  readonly activities?: Readonly<Record<string, (...args: never[]) => Promise<unknown>>>;
  readonly reconcilers?: readonly Reconciler[];
}

/** An idempotent loop that compares the stored state with the actual state and acts on the difference. */
export interface Reconciler {
  readonly name: string;
  /** Maximum delay between runs. It is read after each run, so a loop can return the time until its next deadline. */
  readonly intervalMs: number;
  /** The NOTIFY channel that wakes the loop early, if any. */
  readonly wokenBy?: string | null;
  /**
   * Minimum delay between runs, 0 by default. It batches notifications for loops whose cost does not depend on how many
   * arrived.
   */
  readonly restMs?: number;
  /** By default only the `leader` runs it, whose lease also fences its writes. `shared` loops use SKIP LOCKED. */
  readonly runs?: 'leader' | 'shared';
  /** @returns the number of items processed; if it is above 0, the loop runs again immediately */
  readonly run: (now: Date) => Promise<number>;
  /**
   * Loops that come and go while the process runs, under this loop's lease and woken with it. After each run, those
   * with a new name are started, and those no longer named are stopped.
   */
  readonly children?: () => readonly Reconciler[];
  /** Called at shutdown, to abort a run that could take long, such as a download. */
  readonly abort?: () => void;
}

/** What every feature may need. */
export interface Services {
  readonly db: Database;
  readonly log: Logger;
}

/** The part of pino that features use. */
export interface Logger {
  info(fields: object, message: string): void;
  warn(fields: object, message: string): void;
  error(fields: object, message: string): void;
}
