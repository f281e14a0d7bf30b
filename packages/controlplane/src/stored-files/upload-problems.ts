import type { FieldError } from '@hoodcloud/contracts/http/problem';
import { bareSha256 } from '@hoodcloud/domain/release/checksum';
import { isUploadUrl, parseUploadUrl, UPLOADS_ORIGIN } from '@hoodcloud/domain/release/stored-file';
import type { ArtifactSignature } from '@hoodcloud/domain/release/target-artifact';
import type { Db } from '../db/database.ts';
import { findUpload, type StoredFile } from './file-store.ts';

/** A download as a request or manifest names it. */
interface NamedDownload {
  /** Null for the `target_…` fields. */
  readonly field: string | null;
  readonly url?: string | undefined;
  readonly checksum?: string | undefined;
  readonly signature?: ArtifactSignature | null | undefined;
}

type Lookup = { readonly file: StoredFile } | Omit<FieldError, 'field'>;

/** The upload that a URL names, or why there is none. */
export async function lookUpUpload(db: Db, url: string): Promise<Lookup> {
  const address = parseUploadUrl(url);
  if (address === null) {
    const message = `"${url}" is not the URL of an upload, which is ${UPLOADS_ORIGIN}/SHA256/NAME.`;
    return { code: 'upload_url_malformed', message };
  }
  const file = await findUpload(db, address.checksum);
  if (file !== null) return { file };
  const message = `The control plane does not have ${url}: it was never uploaded, or has expired. Upload it with "hoodctl upload add".`;
  return { code: 'upload_missing', message };
}

/** Reports uploads that hosts could not get, so that the error appears at creation instead of on a host. */
export async function uploadProblems(db: Db, downloads: readonly NamedDownload[]): Promise<FieldError[]> {
  const problems: FieldError[] = [];
  for (const { field: at, url, checksum, signature } of downloads) {
    const signatureField = at === null ? 'target_artifact_signature' : `${at}.signature`;
    const named = [
      { field: at === null ? 'target_binary_url' : `${at}.url`, url, checksum },
      { field: `${signatureField}.url`, url: signature?.url },
      { field: `${signatureField}.checksums_url`, url: signature?.checksums_url },
    ];
    for (const { field, url, checksum } of named) {
      if (url === undefined || !isUploadUrl(url)) continue;
      const found = await lookUpUpload(db, url);
      if (!('file' in found)) problems.push({ field, ...found });
      else if (checksum && bareSha256(checksum) !== bareSha256(found.file.checksum)) {
        const message = `${url} has the checksum in its URL, not ${checksum}. Correct one of them.`;
        problems.push({ field, code: 'upload_checksum_differs', message });
      }
    }
  }
  return problems;
}
