import { expect, it } from 'vitest';
import { rateLimitOf } from './release-hosts.ts';

const NOW = Date.parse('2026-01-01T00:00:00Z');

it.each([
  [{ 'retry-after': '8' }, 8000],
  [{ 'retry-after': 'Thu, 01 Jan 2026 00:01:00 GMT' }, 60_000],
  [{ 'retry-after': 'Wed, 31 Dec 2025 00:00:00 GMT' }, 0],
  [{ 'retry-after': '99999999999' }, 24 * 3_600_000],
  [{ 'x-ratelimit-remaining': '0', 'x-ratelimit-reset': String(NOW / 1000 + 30) }, 30_000],
  [{ 'x-ratelimit-remaining': '0' }, 0],
  [{ 'x-ratelimit-remaining': '59', 'x-ratelimit-reset': String(NOW / 1000 + 30) }, undefined],
  [{ 'retry-after': 'soon' }, undefined],
])('with %o the wait is %s ms', (headers, waitMs) => {
  expect(rateLimitOf((name) => headers[name], NOW)?.waitMs).toBe(waitMs);
});
