import { mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { DownloadCredential } from '@hoodcloud/contracts/network/download-credentials';
import type { Command } from '@hoodcloud/contracts/wire/agent-v1';
import { namesInFolder } from '../../../host/read-if-there.ts';
import { readJsonIfIntact } from '../../../host/record-file.ts';

interface Kept {
  readonly expiresAtMs: number;
  readonly credentials: readonly DownloadCredential[];
}

/**
 * The download credentials that the control plane sent with commands, each kept in a private file until its command
 * ends. Memory would not do: a restarted agent resumes a download before it reconnects, and the agent's own upgrade
 * runs in another process.
 */
export class CommandCredentials {
  readonly #directory: string;

  constructor(stateDir: string) {
    this.#directory = join(stateDir, 'download-credentials');
  }

  /** Synchronous, so that commands still start in the order of their arrival. */
  keep({ commandId, expiresInMs, downloadCredentials }: Command): void {
    if (downloadCredentials.length === 0) return;
    const credentials = downloadCredentials.map(({ urlPrefix, header, value }) => ({ urlPrefix, header, value }));
    const kept: Kept = { expiresAtMs: Date.now() + expiresInMs, credentials };
    const path = this.#pathOf(commandId);
    mkdirSync(this.#directory, { recursive: true, mode: 0o700 });
    writeFileSync(`${path}.new`, JSON.stringify(kept), { mode: 0o600, flush: true });
    renameSync(`${path}.new`, path);
  }

  forget(commandId: string): void {
    rmSync(this.#pathOf(commandId), { force: true });
  }

  /** The credentials of all open commands. Removes what a crash left behind, once it has expired. */
  async current(): Promise<DownloadCredential[]> {
    const found: DownloadCredential[] = [];
    for (const name of await namesInFolder(this.#directory)) {
      const path = join(this.#directory, name);
      const kept = await readJsonIfIntact<Kept>(path); // it may be half-written
      if (kept !== null && kept.expiresAtMs > Date.now()) found.push(...kept.credentials);
      else if (kept !== null) await rm(path, { force: true });
    }
    return found;
  }

  #pathOf(commandId: string): string {
    return join(this.#directory, `${encodeURIComponent(commandId)}.json`);
  }
}
