import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { isAllowedOrigin, parseAllowedOrigin } from './allowed-origin.ts';
import { parseUploadUrl, uploadName, uploadUrl } from './stored-file.ts';

const HEX = 'ab'.repeat(32);
const URL = `hoodcloud://uploads/${HEX}/gaiad`;

it('any file name gives a URL that reads back the same, and keeps its ending', async () => {
  const property = fc.property(
    fc.string({ unit: fc.constantFrom(...'aZ0._-+ /\\%?#\né😀'), maxLength: 300, size: 'max' }),
    (start) => {
      const address = { checksum: `sha256:${HEX}`, name: uploadName(`${start}x.tar.gz`) };
      expect(parseUploadUrl(uploadUrl(address))).toEqual(address);
      expect(address.name).toMatch(/x\.tar\.gz$/);
    },
  );
  await fc.assert(property, { seed: 7 });
});

it.each([
  `hoodcloud://uploads/${HEX}`,
  `hoodcloud://uploads/${HEX}/..`,
  `hoodcloud://uploads/${HEX}/a/b`,
  `hoodcloud://uploads/${HEX.toUpperCase()}/gaiad`,
  `hoodcloud://uploads/${HEX.slice(1)}/gaiad`,
  `${URL}?x`,
  `${URL}\n`,
])('%j is not the URL of an upload', (url) => {
  expect(parseUploadUrl(url)).toBeNull();
});

it('uploads are an origin of their own', () => {
  expect(parseAllowedOrigin('hoodcloud://uploads')).not.toBeNull();
  expect(parseAllowedOrigin('hoodcloud://other')).toBeNull();
  expect(isAllowedOrigin(URL, 'file', ['hoodcloud://uploads'])).toBe(true);
  expect(isAllowedOrigin(URL, 'file', ['https://github.com/cosmos/gaia', 'uploads'])).toBe(false);
  expect(isAllowedOrigin(`https://uploads/${HEX}/gaiad`, 'file', ['hoodcloud://uploads'])).toBe(false);
});
