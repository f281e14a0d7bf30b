import { maskUrlSecrets } from '@hoodcloud/domain/release/masked-urls';

export type ReleaseErrorCode =
  | 'unreachable'
  | 'no_tls'
  | 'rate_limited'
  | 'unauthorized'
  | 'not_found'
  | 'bad_response'
  | 'draft'
  | 'prerelease'
  | 'no_asset'
  | 'bad_checksum';

/** A release could not be found or read. The message is for operators and contains no secrets. */
export class ReleaseError extends Error {
  readonly code: ReleaseErrorCode;
  /** For `rate_limited`: when the next request is allowed, in epoch milliseconds. */
  readonly retryAt: number | null;

  constructor(code: ReleaseErrorCode, message: string, options: { retryAt?: number; cause?: unknown } = {}) {
    super(maskUrlSecrets(message), { cause: options.cause });
    this.name = 'ReleaseError';
    this.code = code;
    this.retryAt = options.retryAt ?? null;
  }
}
