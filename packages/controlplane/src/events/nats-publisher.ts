import { subjectOf } from '@hoodcloud/contracts/common/event-kinds';
import { eventMessage, messageIdOf } from '@hoodcloud/contracts/events/event-message';
import type { EventView } from '@hoodcloud/contracts/http/events';
import { linkToNats, type NatsLink } from './nats-connection.ts';
import type { NatsSettings } from './nats-settings.ts';

const ACKNOWLEDGE_MS = 5000;

/** Publishes events one at a time and waits for JetStream to acknowledge each. */
export class NatsPublisher {
  readonly #settings: NatsSettings;
  #link: NatsLink | null = null;

  constructor(settings: NatsSettings) {
    this.#settings = settings;
  }

  /**
   * Connects if needed.
   * @throws when NATS is unreachable or the stream is unavailable
   */
  async connect(): Promise<void> {
    if (this.#link) return;
    const link = await linkToNats(this.#settings);
    this.#link = link;
    const forget = () => {
      if (this.#link === link) this.#link = null;
    };
    link.lost.then(forget, forget);
  }

  /** @throws without an acknowledgement; the event may have been stored, so a retry uses the same message ID */
  async publish(event: EventView): Promise<void> {
    await this.connect();
    const link = this.#link;
    if (!link) throw new Error('the connection to NATS was lost');
    try {
      await link.stream.publish(subjectOf(event.kind, event.subject_id), JSON.stringify(eventMessage(event)), {
        msgID: messageIdOf(event),
        timeout: ACKNOWLEDGE_MS,
      });
    } catch (error) {
      // The next attempt opens a new connection, which also checks that the stream exists.
      await this.close();
      throw error;
    }
  }

  async close(): Promise<void> {
    const link = this.#link;
    this.#link = null;
    await link?.close();
  }
}
