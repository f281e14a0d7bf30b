import type { ComponentReport, RotationReport } from '@hoodcloud/contracts/wire/agent-v1';
import pg from 'pg';
import { batched } from '../../db/batched.ts';
import type { Database } from '../../db/database.ts';
import type { Logger } from '../../feature/feature.ts';
import type { ChainEvaluators } from '../../health/chain-evaluators.ts';
import { type ReceivedHeartbeat, storeHeartbeats } from '../../health/heartbeat-ingest.ts';
import { countHeartbeats } from './gateway-metrics.ts';
import type { RotationHeartbeat } from './sync-verdicts.ts';

type BufferedHeartbeat = ReceivedHeartbeat & { readonly rotation?: RotationReport | undefined };

/** Beyond this limit the oldest heartbeats are dropped. It is only reached in a long database outage. */
const MOST_WAITING = 50_000;
/** Splits per flush: enough to isolate a few bad heartbeats among thousands, but bounded if all are rejected. */
const MOST_SPLITS = 32;

/**
 * Called when a stream reports a new running checksum for a component, so that its version can be identified.
 * @returns false to be called again with the next heartbeat
 */
export type ChecksumSeen = (nodeId: string, binaryName: string, runningChecksum: string) => Promise<boolean>;

export interface HeartbeatBufferOptions {
  readonly db: Database;
  readonly log: Logger;
  readonly evaluators: ChainEvaluators;
  /** A heartbeat came on a session that another has superseded: its stream must end. */
  readonly onClosedSession: (nodeId: string, sessionId: string) => void;
  /** Gets the stored heartbeats that ask whether their node may have traffic. Must not reject. */
  readonly onRotations?: (heartbeats: readonly RotationHeartbeat[]) => Promise<void>;
}

/** Buffers heartbeats from many agents and stores them in batches. */
export class HeartbeatBuffer {
  readonly #options: HeartbeatBufferOptions;
  #waiting: BufferedHeartbeat[] = [];
  #storing: BufferedHeartbeat[] = [];

  constructor(options: HeartbeatBufferOptions) {
    this.#options = options;
  }

  add(heartbeat: BufferedHeartbeat): void {
    this.#waiting.push(heartbeat);
  }

  /** Whether a heartbeat of the node is not stored yet. */
  hasOf(nodeId: string): boolean {
    return [this.#waiting, this.#storing].some((batch) => batch.some((heartbeat) => heartbeat.nodeId === nodeId));
  }

  /** Stores the buffer, and keeps it for the next flush on failure. Flushes never overlap. */
  readonly flush = batched<void>(() => this.#flushOnce());

  async #flushOnce(): Promise<void> {
    const batch = this.#waiting;
    if (batch.length === 0) return;
    this.#storing = batch;
    this.#waiting = [];
    const parts = [batch];
    try {
      await this.#storeParts(parts);
    } catch (error) {
      const left = parts.flat();
      this.#options.log.warn(
        { err: error, heartbeats: left.length },
        'could not store heartbeats; retrying on the next flush',
      );
      this.#waiting = [...left, ...this.#waiting].slice(-MOST_WAITING);
    } finally {
      this.#storing = [];
    }
  }

  /**
   * Bisects a batch that the database rejects to isolate the bad heartbeats. Agents report in step, so dropping the
   * whole batch would make the same healthy neighbors appear down.
   * @param parts consumed from the front; if this throws, the remaining parts have not been stored
   */
  async #storeParts(parts: BufferedHeartbeat[][]): Promise<void> {
    let splits = 0;
    for (let part = parts[0]; part; part = parts[0]) {
      const refusal = await this.#store(part);
      parts.shift();
      if (!refusal) continue;
      if (part.length > 1 && splits < MOST_SPLITS) {
        splits += 1;
        const half = Math.ceil(part.length / 2);
        parts.unshift(part.slice(0, half), part.slice(half));
      } else {
        countHeartbeats('refused', part.length);
        const which = part.length === 1 ? { node_id: part[0]?.nodeId } : { heartbeats: part.length };
        this.#options.log.error({ err: refusal, ...which }, 'dropped heartbeat data that the database rejected');
      }
    }
  }

  /** @returns the error if the database rejected the data, in which case nothing is stored */
  async #store(heartbeats: readonly BufferedHeartbeat[]): Promise<pg.DatabaseError | null> {
    const { db, evaluators, onClosedSession } = this.#options;
    try {
      const accepted = await storeHeartbeats(db, evaluators, heartbeats);
      const late = heartbeats.filter(({ sessionId }) => !accepted.has(sessionId));
      for (const { nodeId, sessionId } of late) onClosedSession(nodeId, sessionId);
      countHeartbeats('stored', heartbeats.length - late.length);
      countHeartbeats('session_over', late.length);
      const asking = heartbeats.flatMap(({ nodeId, sessionId, rotation }) =>
        rotation && accepted.has(sessionId) ? [{ nodeId, sessionId, rotation }] : [],
      );
      if (asking.length > 0) await this.#options.onRotations?.(asking);
      return null;
    } catch (error) {
      if (isRefusalOfData(error)) return error;
      throw error;
    }
  }
}

/** SQLSTATE classes 22 (data exception) and 23 (constraint violation). */
function isRefusalOfData(error: unknown): error is pg.DatabaseError {
  return error instanceof pg.DatabaseError && /^2[23]/.test(error.code ?? '');
}

/** Detects changes of the running checksums on a stream. */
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

  /** Makes the component's next checksum news again. */
  forget(binaryName: string): void {
    this.#seen.delete(binaryName);
  }
}
