import { setTimeout as sleep } from 'node:timers/promises';
import type { NodeView } from '@hoodcloud/contracts/http/nodes';
import { createApiKey } from '@hoodcloud/controlplane/auth/api-keys';
import type { ControlPlane } from '../stack/control-plane.ts';

const PAUSE_MS = 200;

/** Calls the control plane's API directly, which costs far less than starting hoodctl. */
export class Api {
  readonly #plane: ControlPlane;
  #key: Promise<{ key: string }> | undefined;

  constructor(plane: ControlPlane) {
    this.#plane = plane;
  }

  /** @throws Error with the problem body */
  get<Answer>(path: string): Promise<Answer> {
    return this.#plane.hoodctl.get<Answer>(path);
  }

  /** @throws Error with the problem body */
  async post<Answer>(path: string, body: object = {}): Promise<Answer> {
    this.#key ??= createApiKey(this.#plane.db, { name: 'layouts', createdBy: 'test' });
    const response = await fetch(`${this.#plane.url}/api/v1${path}`, {
      method: 'POST',
      headers: { authorization: `Bearer ${(await this.#key).key}`, 'content-type': 'application/json' },
      body: JSON.stringify(body),
    });
    if (!response.ok) throw new Error(`POST ${path} answers ${response.status}: ${await response.text()}`);
    return (await response.json()) as Answer;
  }

  async node(name: string): Promise<NodeView> {
    const { items } = await this.get<{ items: NodeView[] }>(`/nodes?name=${name}`);
    const node = items.find((one) => one.name === name);
    if (node === undefined) throw new Error(`there is no node ${name}`);
    return node;
  }

  /** Delays a poll, so that waiting tests leave the CPU to the hosts. */
  async paced<Answer>(poll: () => Promise<Answer>): Promise<Answer> {
    await sleep(PAUSE_MS);
    return poll();
  }
}
