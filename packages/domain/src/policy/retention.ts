const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;

/** Retention periods, each counted from when the record finished. Anything not listed here is kept forever. */
export interface Keep {
  /** Raw heartbeats, hours. */
  readonly heartbeatsHours: number;
  /** Closed agent sessions, days. */
  readonly sessionsDays: number;
  /** Finished commands, health checks and step logs, days from the end of their rollout. */
  readonly rolloutDetailsDays: number;
  /** Events of the control plane's own actions, days. */
  readonly eventsDays: number;
  /** Audit events of operators' actions, days. */
  readonly auditDays: number;
}

/** Records older than their cutoff may be deleted, unless something still needs them. */
export interface Cutoffs {
  readonly heartbeats: Date;
  readonly sessions: Date;
  readonly rolloutDetails: Date;
  readonly events: Date;
  readonly audit: Date;
  /** Stored responses of create requests. Clients retry within minutes. */
  readonly idempotencyKeys: Date;
  /** Plans that were never started and expired before this time. */
  readonly unstartedPlans: Date;
  readonly deliveredMessages: Date;
  /** Dead letters, which operators can replay. */
  readonly deadLetters: Date;
}

/**
 * The times before which records may be deleted.
 * @param oldestUnread the time of the oldest event that a subscriber has not received; null if there is none. A
 * subscriber that reads about an attempt late must still find its commands and its health check.
 */
export function retentionCutoffs(now: Date, keep: Keep, oldestUnread: Date | null = null): Cutoffs {
  const before = (ms: number) => new Date(now.getTime() - ms);
  const details = before(keep.rolloutDetailsDays * DAY_MS);
  return {
    heartbeats: before(keep.heartbeatsHours * HOUR_MS),
    sessions: before(keep.sessionsDays * DAY_MS),
    rolloutDetails: oldestUnread !== null && oldestUnread < details ? oldestUnread : details,
    events: before(keep.eventsDays * DAY_MS),
    audit: before(keep.auditDays * DAY_MS),
    idempotencyKeys: before(DAY_MS),
    unstartedPlans: before(30 * DAY_MS),
    deliveredMessages: before(7 * DAY_MS),
    deadLetters: before(90 * DAY_MS),
  };
}
