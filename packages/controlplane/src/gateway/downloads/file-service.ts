import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import { create } from '@bufbuild/protobuf';
import { type ServerWritableStream, status } from '@grpc/grpc-js';
import {
  type Artifact,
  ArtifactKind,
  type DownloadRequest,
  type DownloadResponse,
  DownloadResponseSchema,
} from '@hoodcloud/contracts/wire/agent-v1';
import { urlsOf } from '@hoodcloud/contracts/wire/artifact-urls';
import { decodeUpgradePayload } from '@hoodcloud/contracts/wire/upgrade-payload-codec';
import { shippedAgentUrl } from '@hoodcloud/domain/release/agent-binary';
import { isUploadUrl, MAX_STORED_BYTES } from '@hoodcloud/domain/release/stored-file';
import { DomainError } from '@hoodcloud/domain/state/errors';
import { sql } from 'kysely';
import { takeTurns } from '../../db/take-turns.ts';
import type { Services } from '../../feature/feature.ts';
import { bearerSecret } from '../../nodes/agent-credentials.ts';
import { chunksOf, type ReadChunk, readContent, type StoredFile } from '../../stored-files/file-store.ts';
import { type OriginAccess, SharedDownloads } from '../../stored-files/shared-downloads.ts';
import { lookUpUpload } from '../../stored-files/upload-problems.ts';
import type { AuthenticateAgent } from '../sessions/authenticate-agent.ts';
import { BadMessageError, GatewayError } from '../sessions/gateway-error.ts';
import { agentArchives } from './agent-archives.ts';

/** Each transfer holds about two chunks, so this bounds the memory. Further ones wait. */
const MOST_TRANSFERS = 128;
/** Leaves most of the connection pool to heartbeats and commands. */
const MOST_QUERIES = 2;
/** The hosts of a batch read the same chunks at about the same time. */
const CACHED_CHUNKS = 64;
/** A host that takes no data for this long loses its turn. */
const STALLED_MS = 60_000;

export type DownloadCall = ServerWritableStream<DownloadRequest, DownloadResponse>;

export interface FileServiceOptions extends Services {
  readonly authenticate: AuthenticateAgent;
  readonly openPayload: (stored: Buffer) => Uint8Array;
  /** Null: only uploads are served, and hosts download other releases themselves. */
  readonly origins: OriginAccess | null;
  /** The directory with the agents that come with the server. */
  readonly agentDir?: string | undefined;
}

/**
 * Serves stored files to agents. A node gets only what one of its own commands names, so a host can neither read other
 * uploads nor choose what the control plane fetches.
 */
export class FileService {
  readonly #options: FileServiceOptions;
  readonly #shared: SharedDownloads | null;
  readonly #transferInTurn = takeTurns(MOST_TRANSFERS);
  readonly #queryInTurn = takeTurns(MOST_QUERIES);
  readonly #recent = new Map<string, Promise<Buffer | null>>();
  readonly #calls = new Set<AbortController>();

  constructor(options: FileServiceOptions) {
    this.#options = options;
    this.#shared = options.origins && new SharedDownloads(options, options.origins);
  }

  /** Never rejects. */
  async serve(call: DownloadCall): Promise<void> {
    const ended = new AbortController();
    this.#calls.add(ended);
    call.on('cancelled', () => ended.abort());
    try {
      const { nodeId } = await this.#options.authenticate(
        bearerSecret(call.metadata.get('authorization')[0]?.toString()) ?? '',
      );
      const file = await this.#queryInTurn(() => this.#find(nodeId, call.request));
      await this.#transferInTurn(() =>
        'path' in file ? sendFromDisk(call, file.path, ended) : this.#send(call, file, ended),
      );
      call.end();
    } catch (error) {
      if (!call.cancelled) call.emit('error', this.#refusal(error, ended.signal));
    } finally {
      this.#calls.delete(ended);
      if (this.#calls.size === 0) this.#recent.clear();
    }
  }

  /** Ends the transfers, which agents resume at another gateway or at the origin. */
  async stop(): Promise<void> {
    for (const call of this.#calls) call.abort();
    await this.#shared?.stop();
  }

  async #find(nodeId: string, { url, checksum, offset }: DownloadRequest): Promise<StoredFile | { path: string }> {
    if (offset > MAX_STORED_BYTES) throw new BadMessageError('the offset is beyond the largest file');
    const isUpload = isUploadUrl(url);
    if (!isUpload && this.#shared === null) throw new GatewayError(status.NOT_FOUND, 'shared downloads are off');
    const isNamed = (artifact: Artifact): boolean =>
      isUpload
        ? urlsOf(artifact).includes(url)
        : [artifact, ...artifact.files].some((one) => one.url === url && one.checksum === checksum);
    if (!(await this.#artifactsOf(nodeId)).some(isNamed)) {
      throw new GatewayError(status.PERMISSION_DENIED, 'no current command of this node names the file');
    }
    if (isUpload) {
      const archives = this.#options.agentDir ? await agentArchives(this.#options.agentDir) : [];
      const archive = archives.find(({ agent }) => shippedAgentUrl(agent.archive_checksum) === url);
      if (archive) return archive;
      const found = await lookUpUpload(this.#options.db, url);
      if ('file' in found) return found.file;
      throw new GatewayError(status.NOT_FOUND, found.message);
    }
    const copy = await this.#shared?.copyOf(url, checksum);
    if (copy) return copy;
    throw new GatewayError(status.UNAVAILABLE, 'the copy was just removed');
  }

  /** Those of the node's open commands, and of what it has staged, which it downloads again if the file is lost. */
  async #artifactsOf(nodeId: string): Promise<Artifact[]> {
    const { db, openPayload } = this.#options;
    const { rows } = await sql<{ payload: Buffer }>`
      select payload from agent_commands
       where node_id = ${nodeId} and status in ('pending', 'delivered', 'acknowledged')
      union all
      select c.payload from rollout_nodes n join agent_commands c on c.id = n.stage_command_id
       where n.node_id = ${nodeId} and n.stage_state in ('staging', 'staged', 'armed')`.execute(db);
    return rows
      .flatMap(({ payload }) => decodeUpgradePayload(openPayload(payload)).artifact ?? [])
      .filter(({ kind }) => kind !== ArtifactKind.IMAGE);
  }

  /** Writes one chunk at a time, so that a slow host holds back its own transfer instead of filling memory. */
  async #send(call: DownloadCall, file: StoredFile, ended: AbortController): Promise<void> {
    const { db } = this.#options;
    const reading = { offset: Number(call.request.offset), signal: ended.signal, readChunk: this.#readChunk };
    let size: bigint | undefined;
    for await (const data of readContent(db, file.id, reading)) {
      // A fetch knows the size only once the origin has answered.
      size ??= BigInt(file.size_bytes ?? (await this.#sizeOf(file)));
      await write(call, create(DownloadResponseSchema, { data, size }), ended);
    }
  }

  async #sizeOf({ id }: StoredFile): Promise<number> {
    const query = this.#options.db.selectFrom('stored_files').select('size_bytes').where('id', '=', id);
    return (await query.executeTakeFirst())?.size_bytes ?? 0;
  }

  readonly #readChunk: ReadChunk = (id, position) => {
    const key = `${id}/${position}`;
    const known = this.#recent.get(key);
    if (known) return known;
    const read = this.#queryInTurn(() => chunksOf(this.#options.db)(id, position));
    const forget = (): boolean => this.#recent.delete(key);
    read.then((chunk) => chunk ?? forget(), forget);
    const [oldest = ''] = this.#recent.set(key, read).keys();
    if (this.#recent.size > CACHED_CHUNKS) this.#recent.delete(oldest);
    return read;
  };

  #refusal(error: unknown, ended: AbortSignal): GatewayError {
    if (error instanceof GatewayError) return error;
    if (error instanceof DomainError) return new GatewayError(status.NOT_FOUND, error.message);
    if (ended.aborted) return new GatewayError(status.UNAVAILABLE, 'the gateway ended the transfer');
    this.#options.log.error({ err: error }, 'a stored file could not be served');
    return new GatewayError(status.UNAVAILABLE, 'internal error in the control plane');
  }
}

async function sendFromDisk(call: DownloadCall, path: string, ended: AbortController): Promise<void> {
  const { size } = await stat(path, { bigint: true });
  for await (const data of createReadStream(path, { start: Number(call.request.offset), highWaterMark: 256 * 1024 })) {
    await write(call, create(DownloadResponseSchema, { data, size }), ended);
  }
}

function write(call: DownloadCall, message: DownloadResponse, ended: AbortController): Promise<void> {
  const { signal } = ended;
  signal.throwIfAborted();
  return new Promise((resolve, reject) => {
    const stalled = setTimeout(() => ended.abort(), STALLED_MS);
    const settle = (error?: unknown): void => {
      clearTimeout(stalled);
      signal.removeEventListener('abort', settle);
      if (error) reject(signal.reason ?? error);
      else resolve();
    };
    signal.addEventListener('abort', settle);
    call.write(message, settle);
  });
}
