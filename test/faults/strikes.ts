import { setTimeout as sleep } from 'node:timers/promises';
import type { NatsServer } from '@hoodcloud/controlplane/embedded/nats-server';
import type { ControlPlane, Role } from '../e2e/stack/control-plane.ts';
import type { OwnStores } from '../e2e/stack/stores.ts';

export interface Struck {
  readonly postgres: number;
  readonly temporal: number;
  readonly roles: Readonly<Record<Role, number>>;
}

/** The length of an outage: long enough to be noticed, too short for a node to count as offline. */
const AWAY_MS = 4_000;
const BETWEEN_MS = 3_000;
export const STRUCK = ['worker', 'postgres', 'gateway', 'reconciler', 'temporal', 'api'] as const;
/** All of them, and NATS. */
export const STRUCK_AT_RANDOM = [...STRUCK, 'nats'] as const;

/** Kills one part of the control plane after the other, round after round, and brings each back. */
export class Strikes {
  readonly #plane: ControlPlane;
  readonly #stores: OwnStores;
  readonly #nats: NatsServer;
  readonly #counts = new Map<string, number>();

  constructor(plane: ControlPlane, stores: OwnStores, nats: NatsServer) {
    this.#plane = plane;
    this.#stores = stores;
    this.#nats = nats;
  }

  get struck(): Struck {
    const of = (name: string) => this.#counts.get(name) ?? 0;
    const roles = { api: of('api'), gateway: of('gateway'), worker: of('worker'), reconciler: of('reconciler') };
    return { postgres: of('postgres'), temporal: of('temporal'), roles };
  }

  /** Continues until `isOver`, for at least one full round. */
  async goOnUntil(isOver: () => Promise<boolean>): Promise<void> {
    do {
      for (const name of STRUCK) {
        await this.strike(name);
        await sleep(BETWEEN_MS);
      }
    } while (!(await isOver()));
  }

  /** Kills one of them and brings it back. */
  async strike(name: (typeof STRUCK_AT_RANDOM)[number], awayMs = AWAY_MS): Promise<void> {
    console.log(`${new Date().toISOString()} ${name} is killed for ${awayMs / 1000} s`);
    this.#counts.set(name, (this.#counts.get(name) ?? 0) + 1);
    switch (name) {
      case 'postgres':
        await this.#stores.postgres.kill();
        await sleep(awayMs);
        return this.#stores.postgres.start();
      case 'temporal':
        await this.#stores.killTemporal();
        await sleep(awayMs);
        return this.#stores.startTemporal();
      case 'nats':
        await this.#nats.kill();
        await sleep(awayMs);
        return this.#nats.start();
      default:
        await this.#plane.killRoles(name);
        await sleep(awayMs);
        return this.#plane.startRoles(name);
    }
  }
}

/** Kills NATS and restarts it after at least this much time and this many events. @returns events written meanwhile */
export async function natsOutage(
  nats: NatsServer,
  least: { readonly ms: number; readonly events: number },
  written: () => Promise<number>,
): Promise<{ readonly seconds: number; readonly events: number }> {
  const [began, before] = [Date.now(), await written()];
  await nats.kill();
  console.log('NATS is killed');
  for (;;) {
    await sleep(1_000);
    const events = (await written().catch(() => before)) - before; // Postgres may be away too
    const ms = Date.now() - began;
    if (ms < least.ms || events < least.events) continue;
    await nats.start();
    console.log(`NATS is back after ${Math.round(ms / 1000)} s and ${events} events`);
    return { seconds: Math.round(ms / 1000), events };
  }
}
