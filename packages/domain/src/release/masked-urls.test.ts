import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { maskUrlSecrets, maskUrlSecretsIn } from './masked-urls.ts';

it.each([
  ['see https://ann:p@ss@host.test/a, then', 'see https://***@host.test/a, then'],
  ['https://host.test/a?private_token=T&ref=v2', 'https://host.test/a?private_token=***&ref=v2'],
  [
    'https://s3.test/a?X-Amz-Credential=C&X-Amz-Expires=9&X-Amz-Signature=S',
    'https://s3.test/a?X-Amz-Credential=***&X-Amz-Expires=9&X-Amz-Signature=***',
  ],
  ['https://a.test/,https://ann:p@b.test', 'https://a.test/,https://***@b.test'],
  ['"failed:\\nhttps://ann:p@b.test"', '"failed:\\nhttps://***@b.test"'],
  ['https://blob.test/a?sv=1&sig=S', 'https://blob.test/a?sv=1&sig=***'],
])('masks %s', (text, masked) => {
  expect(maskUrlSecrets(text)).toBe(masked);
});

it.each([
  'https://host.test/@scope/a?checksum=sha256:ab&mail=a@b.test',
  'ghcr.io/org/node@sha256:ab',
  'https://user:<secret>@host.test',
  'ask ann@host.test about https://host.test',
])('leaves %s as it is', (text) => {
  expect(maskUrlSecrets(text)).toBe(text);
});

it('hides any password and token, at any depth', async () => {
  await fc.assert(
    fc.property(fc.string(), (secret) => {
      const encoded = encodeURIComponent(`x${secret}`);
      const url = `https://ann:${encoded}@host.test/a?token=${encoded}`;
      expect(maskUrlSecretsIn({ items: [{ url, size: 1, member: null }], own: { url } }, ['own'])).toEqual({
        items: [{ url: 'https://***@host.test/a?token=***', size: 1, member: null }],
        own: { url },
      });
    }),
    { seed: 1 },
  );
});
