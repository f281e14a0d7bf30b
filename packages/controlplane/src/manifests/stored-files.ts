import { FileFormatError } from '@hoodcloud/contracts/files/yaml-file';
import { chainPathOf, profilePath } from '@hoodcloud/domain/chain-config/chain-paths';
import type { ChainFile } from '@hoodcloud/domain/chain-config/next-snapshot';
import { DomainError } from '@hoodcloud/domain/state/errors';
import { sql } from 'kysely';
import type { Db } from '../db/database.ts';
import { appendEvent } from '../events/append-event.ts';
import type { ChainFiles, ChainReaders, NewChainFile } from './chain-files.ts';
import { chainSubject } from './chain-subject.ts';
import { checkFile, textOf, upgradeIdOf } from './parse-file.ts';
import type { ConfigSource } from './source/config-source.ts';
import { chainFile } from './source/source-reader.ts';

/** Notified when stored files change, so that they are loaded at once. */
export const STORED_FILES_CHANNEL = 'stored_chain_files';

/** A different file has this path already. */
export class ChainFileExistsError extends DomainError {
  constructor({ path, origin }: Pick<ChainFile, 'path' | 'origin'>) {
    const where = origin === 'source' ? 'in the config directory; edit it there' : 'among the stored files';
    super('chain_file_exists', `A different ${path} exists ${where}.`, { file: path, origin });
  }
}

export interface StoreRequest {
  readonly chainProfileId: string;
  readonly files: readonly NewChainFile[];
  /** Overwrites stored files, but never one of the source. A manifest's old signature is removed with it. */
  readonly replace?: boolean;
  readonly actor: string;
  readonly reason?: string | undefined;
}

/** The readers include the new files, which no other reader sees before the transaction commits. */
export interface StoreResult extends ChainReaders {
  readonly outcomes: Readonly<Record<string, 'stored' | 'unchanged'>>;
}

/**
 * Validates chain files and stores them in Postgres, with an audit event each, in the caller's transaction.
 * @throws FileFormatError, ManifestSignatureError, ChainFileExistsError
 */
export async function storeChainFiles(tx: Db, chains: ChainFiles, request: StoreRequest): Promise<StoreResult> {
  const { chainProfileId: chain, actor, reason } = request;
  const files = request.files.map(({ path, content }) => chainFile(path, 'stored', Buffer.from(content)));
  const errors = files.flatMap((file) =>
    chainPathOf(file.path)?.chain === chain ? checkFile(file).errors : [`${file.path}: is not a file of ${chain}`],
  );
  if (errors.length > 0) throw new FileFormatError(errors);
  const readers = await chains.latest(chain, files);
  const outcomes: Record<string, 'stored' | 'unchanged'> = {};
  for (const file of files) {
    const { path, hash } = file;
    const winner = await readers.chains.file(chain, path);
    if (winner && winner.hash !== hash) throw new ChainFileExistsError(winner);
    const written = winner?.origin !== 'source' && (await writeFile(tx, file, request));
    outcomes[path] = written ? 'stored' : 'unchanged';
    if (chainPathOf(path)?.kind === 'manifest') await readers.manifests.get(chain, upgradeIdOf(path));
    if (!written) continue;
    const data = { chain_profile_id: chain, file: path, content_hash: hash, reason: reason ?? null };
    await appendEvent(tx, { kind: 'chain_file_stored', ...chainSubject(chain), actor, data });
    const signature = `${path}.minisig`;
    if (request.replace && !files.some((other) => other.path === signature)) {
      await deleteStoredFiles(tx, chain, [signature]);
    }
  }
  await sql`select pg_notify(${STORED_FILES_CHANNEL}, '')`.execute(tx);
  return { ...readers, outcomes };
}

/**
 * Changes a profile that the control plane stored itself. Concurrent changes take turns, so that none is lost.
 * @returns null if the profile in force is not a stored one
 * @throws FileFormatError
 */
export async function changeStoredProfile(
  tx: Db,
  chains: ChainFiles,
  request: Pick<StoreRequest, 'chainProfileId' | 'actor' | 'reason'>,
  change: (text: string) => string,
): Promise<StoreResult | null> {
  const { chainProfileId: chain } = request;
  const path = profilePath(chain);
  if ((await (await chains.latest(chain)).chains.file(chain, path))?.origin !== 'stored') return null;
  const row = await tx
    .selectFrom('stored_chain_files')
    .select('content')
    .where('path', '=', path)
    .forNoKeyUpdate()
    .executeTakeFirst();
  if (row === undefined) return null;
  const content = change(textOf(chainFile(path, 'stored', row.content)));
  return storeChainFiles(tx, chains, { ...request, files: [{ path, content }], replace: true });
}

/** @returns false when the same content is stored already */
async function writeFile(tx: Db, file: ChainFile, { chainProfileId, actor, replace }: StoreRequest): Promise<boolean> {
  const row = { content: Buffer.from(file.content), created_by: actor, created_at: new Date() };
  // Waits for a concurrent insert of the same path, so that the second one sees the first.
  const inserted = await tx
    .insertInto('stored_chain_files')
    .values({ chain_profile_id: chainProfileId, path: file.path, ...row })
    .onConflict((conflict) => conflict.doNothing())
    .returning('path')
    .executeTakeFirst();
  if (inserted) return true;
  const different = await tx
    .selectFrom('stored_chain_files')
    .select('path')
    .where('path', '=', file.path)
    .where('content', '<>', row.content)
    .executeTakeFirst();
  if (!different) return false;
  if (!replace) throw new ChainFileExistsError(file);
  await tx.updateTable('stored_chain_files').set(row).where('path', '=', file.path).execute();
  return true;
}

/**
 * @param paths null for all of the chain's stored files
 * @returns the paths that were deleted
 */
export async function deleteStoredFiles(tx: Db, chain: string, paths: readonly string[] | null): Promise<string[]> {
  const deleted = await tx
    .deleteFrom('stored_chain_files')
    .where('chain_profile_id', '=', chain)
    .$if(paths !== null, (query) => query.where('path', 'in', paths ?? []))
    .returning('path')
    .execute();
  await sql`select pg_notify(${STORED_FILES_CHANNEL}, '')`.execute(tx);
  return deleted.map(({ path }) => path);
}

/** The stored files, read like a directory. */
export function storedSource(db: Db): ConfigSource {
  return {
    name: 'the stored files',
    isLocal: false,
    list: (chain) =>
      db
        .selectFrom('stored_chain_files')
        .select(['chain_profile_id as chain', 'path', sql<string>`encode(sha256(content), 'hex')`.as('version')])
        .$if(chain !== null, (query) => query.where('chain_profile_id', '=', chain))
        .execute(),
    read: async (path) => {
      const row = await db
        .selectFrom('stored_chain_files')
        .select('content')
        .where('path', '=', path)
        .executeTakeFirst();
      return row?.content ?? null;
    },
  };
}
