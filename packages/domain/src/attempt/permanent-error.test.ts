import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { isPermanentError, isPermanentHttpStatus } from './failure-class.ts';

test.each(['checksum_mismatch', 'download_refused', 'signature_invalid', 'image_unknown', 'unit_not_supported'])(
  '%s is permanent',
  (code) => expect(isPermanentError(code)).toBe(true),
);

test.each(['download_failed', 'disk_full', 'action_timeout', 'engine_unreachable', 'constructor', '', null])(
  '%s is transient',
  (code) => expect(isPermanentError(code)).toBe(false),
);

test('a code that this version does not know is transient', async () => {
  await fc.assert(
    fc.property(fc.string(), (text) => !isPermanentError(`new_${text}`)),
    { seed: 18 },
  );
});

test.each([
  [404, false, true],
  [404, true, true],
  [401, false, true],
  [403, false, true],
  [403, true, false],
  [429, false, false],
  [503, false, false],
])('HTTP %i, rate limited: %s, is permanent: %s', (status, rateLimited, permanent) => {
  expect(isPermanentHttpStatus(status, rateLimited)).toBe(permanent);
});
