import type { EventView } from '@hoodcloud/contracts/http/events';
import type { Database } from '../db/database.ts';
import type { Notifications } from '../db/notifications.ts';
import { type EventFilter, eventsAfter, newestSeq, type PublishedEvent } from './event-read-model.ts';
import { EVENTS_PUBLISHED } from './event-relay.ts';

/** Fallback poll interval in case a notification is missed. */
const POLL_MS = 5_000;
/** The number of events kept in memory. A follower that is further behind reads from the database. */
const KEPT = 2_000;
const BATCH = 1_000;

export interface FeedParts {
  readonly db: Database;
  readonly notifications: Pick<Notifications, 'listen'>;
}

/** A page of events and the cursor for the next page. */
export interface FeedPage {
  readonly items: readonly EventView[];
  readonly nextAfter: number;
}

/**
 * An in-memory cache of the latest published events, shared by all followers, so that database load does not grow with
 * their number. It reads only while there is a follower. Events are published in order, so the cache has no gaps.
 */
export class EventFeed {
  readonly #parts: FeedParts;
  readonly #followers = new Set<Follower>();
  #opened: Promise<OpenFeed> | null = null;

  constructor(parts: FeedParts) {
    this.#parts = parts;
  }

  /**
   * Starts following. The caller must `stop` the follower.
   * @throws when the database is unavailable
   */
  async follow(): Promise<Follower> {
    const follower = new Follower((left) => void this.#leave(left));
    this.#followers.add(follower);
    this.#opened ??= OpenFeed.open(this.#parts, {
      news: () => {
        for (const one of this.#followers) one.wake(null);
      },
      failed: (error) => this.#fail(error),
    });
    try {
      follower.feed = await this.#opened;
      return follower;
    } catch (error) {
      this.#fail(error);
      throw error;
    }
  }

  /** Fails every follower. Nothing is lost, because clients reconnect with their last sequence number. */
  #fail(error: unknown): void {
    const followers = [...this.#followers];
    this.#followers.clear();
    this.#close();
    for (const one of followers) one.wake(error);
  }

  #leave(follower: Follower): void {
    this.#followers.delete(follower);
    if (this.#followers.size === 0) this.#close();
  }

  #close(): void {
    this.#opened?.then((feed) => feed.close()).catch(() => undefined); // one that never opened has nothing to close
    this.#opened = null;
  }
}

/** A reader of the feed that advances at its own pace. */
export class Follower {
  feed: OpenFeed | null = null;
  readonly #leave: (follower: Follower) => void;
  #error: unknown = null;
  #woken = false;
  #wake: () => void = () => undefined;

  constructor(leave: (follower: Follower) => void) {
    this.#leave = leave;
  }

  /** The events after a sequence number, or null if they are no longer in memory. */
  page(after: number, limit: number, only: EventFilter): FeedPage | null {
    return this.feed?.page(after, limit, only) ?? null;
  }

  /** Every event after this sequence number is in memory. */
  get reach(): number {
    return this.feed?.reach ?? 0;
  }

  /** Signals new events, a closed stream or an error. */
  readonly wake = (error: unknown): void => {
    this.#error ??= error;
    this.#woken = true;
    this.#wake();
  };

  /**
   * Waits until the follower has been woken since the previous call.
   * @throws the error that closed the feed
   */
  async news(): Promise<void> {
    if (!this.#woken) {
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    }
    this.#woken = false;
    if (this.#error !== null) throw this.#error;
  }

  stop(): void {
    this.#leave(this);
  }
}

interface FeedTidings {
  readonly news: () => void;
  /** The feed has stopped reading. */
  readonly failed: (error: unknown) => void;
}

/** The state of the feed while it has followers. */
export class OpenFeed {
  readonly #db: Database;
  readonly #report: FeedTidings;
  readonly #recent: PublishedEvent[] = [];
  /** Every event after this sequence number is in memory. */
  #from: number;
  #newest: number;
  #stopListening: () => void = () => undefined;
  #poll: NodeJS.Timeout | undefined;
  #reading = false;
  #again = false;
  #closed = false;

  private constructor(db: Database, newest: number, report: FeedTidings) {
    this.#db = db;
    this.#from = newest;
    this.#newest = newest;
    this.#report = report;
  }

  static async open({ db, notifications }: FeedParts, report: FeedTidings): Promise<OpenFeed> {
    const feed = new OpenFeed(db, await newestSeq(db), report);
    feed.#stopListening = await notifications.listen(EVENTS_PUBLISHED, () => feed.#look());
    feed.#poll = setInterval(() => feed.#look(), POLL_MS);
    feed.#look(); // catch events published before LISTEN took effect
    return feed;
  }

  get reach(): number {
    return this.#from;
  }

  /** Null when `after` is older than the events in memory. */
  page(after: number, limit: number, only: EventFilter): FeedPage | null {
    if (after < this.#from) return null;
    const items: EventView[] = [];
    // Search from the end, because most followers are nearly caught up.
    const first = this.#recent.findLastIndex(({ view }) => view.seq <= after) + 1;
    for (const { view, groupId } of this.#recent.slice(first)) {
      if (!isWanted(view, groupId, only)) continue;
      items.push(view);
      if (items.length === limit) return { items, nextAfter: view.seq };
    }
    return { items, nextAfter: Math.max(after, this.#newest) };
  }

  close(): void {
    this.#closed = true;
    clearInterval(this.#poll);
    this.#stopListening();
  }

  /** Runs one read at a time. A notification during a read triggers another read afterwards. */
  #look(): void {
    this.#again = true;
    if (this.#reading || this.#closed) return;
    this.#reading = true;
    this.#read()
      .catch((error: unknown) => {
        if (!this.#closed) this.#report.failed(error);
      })
      .finally(() => {
        this.#reading = false;
      });
  }

  async #read(): Promise<void> {
    while (this.#again && !this.#closed) {
      this.#again = false;
      const events = await eventsAfter(this.#db, this.#newest, BATCH);
      if (events.length === 0) continue;
      this.#recent.push(...events);
      this.#newest = events.at(-1)?.view.seq ?? this.#newest;
      this.#forget();
      if (events.length === BATCH) this.#again = true;
      this.#report.news();
    }
  }

  #forget(): void {
    const gone = this.#recent.splice(0, Math.max(0, this.#recent.length - KEPT));
    this.#from = gone.at(-1)?.view.seq ?? this.#from;
  }
}

/** Must match the filters of `listEvents`. */
function isWanted(view: EventView, group: string | null, { rolloutId, groupId, nodeId }: EventFilter): boolean {
  if (rolloutId && view.rollout_id !== rolloutId) return false;
  if (groupId && group !== groupId) return false;
  return !nodeId || view.node_id === nodeId;
}
