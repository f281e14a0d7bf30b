/** The origin of files that were uploaded to the control plane, as `trust.allowed_origins` names it. */
export const UPLOADS_ORIGIN = 'hoodcloud://uploads';

/** The largest file that the control plane stores. */
export const MAX_STORED_BYTES = 1024 ** 3;
/** An upload is kept at least this long, and after that for as long as something needs it. */
export const KEEP_UPLOAD_DAYS = 30;
/** The same for a release that was fetched for the fleet, which its origin still has. */
export const KEEP_FETCHED_DAYS = 1;

/** Names need no escaping in a URL, and cannot be `.` or `..`. */
export const UPLOAD_NAME = /^\w[\w.+-]{0,199}$/;

/** What the URL of an upload names. */
export interface UploadAddress {
  /** `sha256:<hex>`, which alone identifies the file. */
  readonly checksum: string;
  /** Shown to people, and looked up in signed checksum lists. */
  readonly name: string;
}

/** `hoodcloud://uploads/<sha256>/<name>` */
export function uploadUrl({ checksum, name }: UploadAddress): string {
  return `${UPLOADS_ORIGIN}/${checksum.replace('sha256:', '')}/${name}`;
}

/** Whether a URL is meant for the control plane, even if it is malformed. */
export function isUploadUrl(url: string): boolean {
  return /^hoodcloud:/i.test(url);
}

/** Null unless the URL is written exactly as `uploadUrl` writes it. */
export function parseUploadUrl(url: string): UploadAddress | null {
  const [, hex, name = ''] = /^hoodcloud:\/\/uploads\/([0-9a-f]{64})\/(.*)$/.exec(url) ?? [];
  return hex !== undefined && UPLOAD_NAME.test(name) ? { checksum: `sha256:${hex}`, name } : null;
}

/** The name under which a local file is uploaded. Its ending is kept, because that says what kind of file it is. */
export function uploadName(fileName: string): string {
  const plain = fileName.replace(/[^\w.+-]/g, '_').slice(-200);
  return plain.replace(/^\W|^$/, '_');
}
