import type { ComponentReport } from '@hoodcloud/contracts/wire/agent-v1';
import pg from 'pg';
import type { Database } from '../db/database.ts';
import type { Logger } from '../feature.ts';
import type { ChainJudges } from '../health/chain-judges.ts';
import { type ReceivedHeartbeat, storeHeartbeats } from '../health/heartbeat-ingest.ts';
import { batched } from './batched.ts';
import { countHeartbeats } from './gateway-metrics.ts';

/** Beyond so many the oldest are dropped: the database has been away for long, and newer ones say more. */
const MOST_WAITING = 50_000;

/** Called when a component is seen to run something for the first time on its stream (B2): it may need a name. */
export type ChecksumSeen = (nodeId: string, binaryName: string, runningChecksum: string) => Promise<void>;

export interface HeartbeatBufferOptions {
  readonly db: Database;
  readonly log: Logger;
  readonly judges: ChainJudges;
  /** A heartbeat came on a session that another has superseded: its stream must end. */
  readonly onClosedSession: (nodeId: string, sessionId: string) => void;
}

/** Gathers the heartbeats of many agents and stores them by a few statements a tick. */
export class HeartbeatBuffer {
  readonly #options: HeartbeatBufferOptions;
  #waiting: ReceivedHeartbeat[] = [];
  #storing: ReceivedHeartbeat[] = [];

  constructor(options: HeartbeatBufferOptions) {
    this.#options = options;
  }

  add(heartbeat: ReceivedHeartbeat): void {
    this.#waiting.push(heartbeat);
  }

  /** Whether a heartbeat of the node is not stored yet. */
  hasOf(nodeId: string): boolean {
    return [this.#waiting, this.#storing].some((batch) => batch.some((heartbeat) => heartbeat.nodeId === nodeId));
  }

  /** Stores what has come; what can't be stored now is kept for the next tick. Flushes never overlap. */
  readonly flush = batched<void>(() => this.#flushOnce());

  async #flushOnce(): Promise<void> {
    const batch = this.#waiting;
    if (batch.length === 0) return;
    this.#storing = batch;
    this.#waiting = [];
    const { db, log, judges, onClosedSession } = this.#options;
    try {
      const accepted = await storeHeartbeats(db, judges, batch);
      const late = batch.filter(({ sessionId }) => !accepted.has(sessionId));
      for (const { nodeId, sessionId } of late) onClosedSession(nodeId, sessionId);
      countHeartbeats('stored', batch.length - late.length);
      countHeartbeats('session_over', late.length);
    } catch (error) {
      if (isRefusalOfData(error)) {
        // kept, they would be refused with every later heartbeat, and the whole fleet would seem down
        log.error(
          { err: error, heartbeats: batch.length },
          'the database refuses what a heartbeat says; this tick is dropped',
        );
        return;
      }
      log.warn({ err: error, heartbeats: batch.length }, 'heartbeats could not be stored; the next tick tries again');
      this.#waiting = [...batch, ...this.#waiting].slice(-MOST_WAITING);
    } finally {
      this.#storing = [];
    }
  }
}

/** SQLSTATE classes 22 (data exception) and 23 (constraint violation). */
function isRefusalOfData(error: unknown): boolean {
  return error instanceof pg.DatabaseError && /^2[23]/.test(error.code ?? '');
}

/** Tells of running checksums that are new on a stream. */
export class ChecksumWatch {
  readonly #seen = new Map<string, string>();

  /** Components whose running checksum differs from what this stream reported before. */
  news(components: readonly ComponentReport[]): ComponentReport[] {
    return components.filter(({ binaryName, runningChecksum }) => {
      if (!runningChecksum || this.#seen.get(binaryName) === runningChecksum) return false;
      this.#seen.set(binaryName, runningChecksum);
      return true;
    });
  }
}
