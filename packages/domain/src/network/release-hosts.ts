/** Timers overflow at 25 days, and no download may take this long. */
const MAX_WAIT_MS = 24 * 3_600_000;

/**
 * Reads a response's rate limit: `Retry-After` in seconds or as a date (RFC 9110), or GitHub's `x-ratelimit` headers.
 * @returns null if the response is not rate limited; `waitMs` is 0 if the server does not say how long to wait
 */
export function rateLimitOf(
  header: (name: string) => string | null | undefined,
  now: number,
): { waitMs: number } | null {
  const retryAfter = header('retry-after') ?? '';
  const asked = /^\d+(\.\d+)?$/.test(retryAfter) ? Number(retryAfter) * 1000 : Date.parse(retryAfter) - now;
  if (Number.isNaN(asked) && header('x-ratelimit-remaining') !== '0') return null;
  const waitMs = Number.isNaN(asked) ? Number(header('x-ratelimit-reset')) * 1000 - now : asked;
  return { waitMs: Math.min(MAX_WAIT_MS, Math.max(0, waitMs || 0)) };
}

/** GitHub serves a private release's files only through its API, which answers with JSON unless asked for the bytes. */
export function assetHeaders({ pathname }: URL): Record<string, string> {
  return /\/repos\/[^/]+\/[^/]+\/releases\/assets\/\d+$/.test(pathname) ? { accept: 'application/octet-stream' } : {};
}
