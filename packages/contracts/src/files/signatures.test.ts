import { GpgSigner } from '@hoodcloud/testkit/gpg-signer';
import { expect, it, onTestFinished } from 'vitest';
import { signaturesSchema } from './signatures.ts';

it('accepts the keys that gpg exports, and names a key or threshold that could never work', () => {
  const gpg = new GpgSigner();
  onTestFinished(() => gpg.close());
  const [ann, bob] = [gpg.key('ann'), gpg.key('bob')];
  const [one, both] = [gpg.publicKey(ann), gpg.publicKey(ann, bob)];
  const problems = (public_keys: string[], threshold?: number) =>
    signaturesSchema
      .safeParse({ policy: 'required', public_keys, threshold })
      .error?.issues.map(({ path, message }) => `${path.join('.')}: ${message}`)
      .join();
  expect(problems([both], 2)).toBeUndefined();
  expect(problems([one, one], 2)).toMatch(/^threshold: needs 2 different OpenPGP keys .* has 1/);
  expect(problems([one, both.slice(0, 300)])).toMatch(/^public_keys.1: it is not a complete/);
  expect(problems([gpg.gpg(['--armor', '--export-secret-keys', ann]).toString()])).toMatch(/private key/);
  expect(problems([ann])).toMatch(/^public_keys.0: must be .* an armored OpenPGP key/);
});
