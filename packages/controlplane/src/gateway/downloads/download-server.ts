import { createReadStream, existsSync } from 'node:fs';
import { readFile, stat } from 'node:fs/promises';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { createServer, type Server } from 'node:https';
import type { Socket } from 'node:net';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { GATEWAY_ADDRESS } from '@hoodcloud/contracts/http/enrollment';
import type { Db } from '../../db/database.ts';
import { lockToken, requireActive, TokenRefusedError } from '../../enrollment/enrollment-tokens.ts';
import type { Logger } from '../../feature/feature.ts';
import { bearerSecret } from '../../nodes/agent-credentials.ts';
import { ARCHITECTURES, archiveOf } from './agent-archives.ts';

/** As PEM text. */
interface KeyPair {
  readonly key: string;
  readonly certificate: string;
}

const IDLE_MS = 120_000;

export interface DownloadSources {
  readonly db: Db;
  readonly log: Logger;
  /** Has `join.sh`, and an archive with its checksum for each architecture. */
  readonly folder: string;
  /** The CA that hosts should trust; null if there is none to pin. */
  readonly authority: () => string | null;
}

/** Why hosts cannot download an agent from this directory; null if they can. */
export function missingDownloads(folder: string): string | null {
  if (existsSync(join(folder, 'join.sh'))) return null;
  return `The gateway has no agents to serve in ${folder}. In a checkout, run \`npm run package\`; or set HOODCLOUD_AGENT_DIR.`;
}

/**
 * Serves what a new host needs on the gateway's port, the only one that hosts must reach: the CA, the join script and,
 * for a valid token, the agent. It asks for no client certificate, which a new host may not have.
 */
export class DownloadServer {
  readonly #server: Server;
  readonly #sources: DownloadSources;

  constructor(sources: DownloadSources, tls: KeyPair) {
    this.#sources = sources;
    this.#server = createServer({ key: tls.key, cert: tls.certificate }, (request, response) => {
      this.#answer(request, response).catch((error: unknown) => {
        if (error instanceof TokenRefusedError) return send(response, 401, `${error.message}\n`);
        sources.log.warn({ err: error, peer: request.socket.remoteAddress }, 'a download for a new host failed');
        if (response.headersSent) response.destroy();
        else send(response, 503, 'the control plane failed; its log has the cause\n');
      });
    });
    this.#server.setTimeout(IDLE_MS);
  }

  accept(socket: Socket): void {
    this.#server.emit('connection', socket);
  }

  replaceTls(tls: KeyPair): void {
    this.#server.setSecureContext({ key: tls.key, cert: tls.certificate });
  }

  async #answer({ method, url, headers }: IncomingMessage, response: ServerResponse): Promise<void> {
    const { db, folder, authority } = this.#sources;
    response.setHeader('connection', 'close');
    if (method !== 'GET') return send(response.setHeader('allow', 'GET'), 405, 'only GET is allowed\n');
    const ca = url === '/ca.pem' ? authority() : null;
    if (ca !== null) return send(response, 200, ca);
    if (url === '/join.sh') {
      const address = /:\d+$/.test(headers.host ?? '') ? `${headers.host}` : `${headers.host ?? ''}:443`;
      if (!GATEWAY_ADDRESS.test(address)) return send(response, 400, 'the Host header is invalid\n');
      return send(response, 200, await this.#script(address));
    }
    const archive = ARCHITECTURES.map(archiveOf).find((name) => url === `/${name}`);
    if (archive === undefined || !existsSync(join(folder, archive))) return send(response, 404, 'not found\n');
    // This also refuses a bad token before anything on the host has changed.
    requireActive(await lockToken(db, bearerSecret(headers.authorization) ?? ''));
    const { size } = await stat(join(folder, archive));
    response.writeHead(200, { 'content-type': 'application/gzip', 'content-length': size });
    await pipeline(createReadStream(join(folder, archive)), response);
  }

  /** The script, with the address by which the host reached us and the checksum of each archive. */
  async #script(address: string): Promise<string> {
    const { folder } = this.#sources;
    const lines = ['#!/bin/sh', `address='${address}'`];
    for (const arch of ARCHITECTURES) {
      const file = join(folder, `${archiveOf(arch)}.sha256`);
      const checksum = existsSync(file) ? /^[0-9a-f]{64}/.exec(await readFile(file, 'utf8'))?.[0] : undefined;
      lines.push(`sha256_${arch}=${checksum ?? ''}`);
    }
    return [...lines, await readFile(join(folder, 'join.sh'), 'utf8')].join('\n');
  }
}

function send(response: ServerResponse, status: number, text: string): void {
  response.writeHead(status, { 'content-type': 'text/plain; charset=utf-8' }).end(text);
}
