import type { Db } from '../db/database.ts';
import type { PrepareChain } from '../enrollment/enroll-host.ts';
import { type GatewayIdentity, gatewayIdentity } from '../enrollment/gateway-identity.ts';
import { publishEndpoint } from '../enrollment/join-command.ts';
import { publishShippedAgents } from '../nodes/shipped-agents.ts';
import { agentArchives } from './downloads/agent-archives.ts';
import { missingDownloads } from './downloads/download-server.ts';
import type { GatewayTls } from './server-certificates.ts';

/** What a gateway needs in order to enroll hosts. */
export interface EnrollmentOptions {
  /** The directory with the agents to serve. */
  readonly agentDir: string;
  /** `host:port` that hosts connect to; null to take it from the certificate. */
  readonly address: string | null;
  readonly prepareChain: PrepareChain;
}

/** The gateway's identity for new hosts, which follows its certificates. */
export class AdvertisedIdentity {
  readonly #options: EnrollmentOptions;
  #identity: GatewayIdentity | null = null;
  #published = '';

  constructor(options: EnrollmentOptions) {
    this.#options = options;
  }

  get authority(): string | null {
    return this.#identity?.authority ?? null;
  }

  update(tls: GatewayTls | null, listening: string): void {
    this.#identity = gatewayIdentity({
      certificate: tls?.certificate ?? null,
      authority: tls?.authority ?? null,
      address: this.#options.address,
      port: Number(listening.split(':').at(-1)),
    });
  }

  /** Writes to the database only when something has changed, or the last write failed. */
  async publish(db: Db): Promise<void> {
    if (this.#identity === null) return;
    const identity = { ...this.#identity, problem: this.#identity.problem ?? missingDownloads(this.#options.agentDir) };
    const text = JSON.stringify(identity);
    if (text === this.#published) return;
    await publishEndpoint(db, identity);
    const archives = await agentArchives(this.#options.agentDir);
    await publishShippedAgents(
      db,
      archives.map(({ agent }) => agent),
    );
    this.#published = text;
  }
}
