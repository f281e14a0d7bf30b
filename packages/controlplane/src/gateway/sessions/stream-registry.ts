import type { AgentStream, Departure } from './agent-stream.ts';

/** The streams connected to this gateway, at most one per node. */
export class StreamRegistry {
  readonly #byNode = new Map<string, AgentStream>();

  get size(): number {
    return this.#byNode.size;
  }

  /**
   * Registers a stream. If two open at once, the one that is newer in the database wins, in either order of arrival.
   * @returns the superseded stream, which may be the given one
   */
  add(stream: AgentStream): AgentStream | null {
    const before = this.#byNode.get(stream.nodeId) ?? null;
    if (before && before.openedAt > stream.openedAt) return stream;
    this.#byNode.set(stream.nodeId, stream);
    return before;
  }

  /** Removes the stream unless a newer one has replaced it. */
  remove(stream: AgentStream): void {
    if (this.#byNode.get(stream.nodeId) === stream) this.#byNode.delete(stream.nodeId);
  }

  ofNode(nodeId: string): AgentStream | null {
    return this.#byNode.get(nodeId) ?? null;
  }

  ofSession(nodeId: string, sessionId: string): AgentStream | null {
    const stream = this.#byNode.get(nodeId);
    return stream?.sessionId === sessionId ? stream : null;
  }

  nodeIds(): string[] {
    return [...this.#byNode.keys()];
  }

  sessionIds(): string[] {
    return [...this.#byNode.values()].map((stream) => stream.sessionId);
  }

  goAwayAll(departure: Departure, reconnectWindowMs: number): void {
    for (const stream of this.#byNode.values()) stream.goAway(departure, reconnectWindowMs);
  }
}
