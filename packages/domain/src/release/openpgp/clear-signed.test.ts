import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { splitClearSigned } from './clear-signed.ts';

const SIGNATURE = '-----BEGIN PGP SIGNATURE-----\n\nAAAA\n-----END PGP SIGNATURE-----';

it('recovers any text in its signed form, whatever the line ends and trailing blanks', async () => {
  const line = fc
    .oneof(fc.string(), fc.constantFrom('', '- a', '-----BEGIN PGP SIGNATURE-----'))
    .map((text) => text.trimEnd());
  await fc.assert(
    fc.property(fc.array(line, { minLength: 1 }), fc.constantFrom('\n', '\r\n', ' \t\n'), (lines, end) => {
      const escaped = lines.map((text) => (text.startsWith('-') ? `- ${text}` : text));
      const file = ['unsigned', '-----BEGIN PGP SIGNED MESSAGE-----', 'Hash: SHA256', '', ...escaped, SIGNATURE].join(
        end,
      );
      expect(splitClearSigned(file)).toEqual({ text: lines.join('\r\n'), signatures: SIGNATURE });
    }),
    { seed: 1 },
  );
});

it('does not take a detached signature for a clear-signed message', () => {
  expect(splitClearSigned(SIGNATURE)).toBeNull();
});
