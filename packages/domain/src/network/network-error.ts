/** OpenSSL's own message for this is a line of codes. */
export const NO_TLS = 'the server does not speak TLS, and may expect plain http';

/**
 * The text of a failed request. `fetch` and aborts hide the reason in `cause`. For a host with several addresses, Node throws an
 * AggregateError without a message, whose errors each name an address.
 */
export function networkErrorText(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  if (error instanceof AggregateError && error.errors.length > 0) return error.errors.map(networkErrorText).join('; ');
  const isWrapper =
    error.message === 'fetch failed' || error.message === 'Request was cancelled.' || error.name === 'AbortError';
  if (isWrapper && error.cause instanceof Error) return networkErrorText(error.cause);
  // Node reports a truncated body only as "aborted".
  if (error.message === 'aborted') return 'the server closed the connection';
  if (/wrong version number|packet length too long/.test(error.message)) return NO_TLS;
  return error.message || ('code' in error ? String(error.code) : error.name);
}
