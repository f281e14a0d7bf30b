import { expect, it } from 'vitest';
import { parseProfile } from '../../manifests/parse-file.ts';
import { watchedChain } from './candidate-nodes.ts';

const watchOf = (fields: string) =>
  watchedChain(parseProfile('profile.yaml', `chain_profile_id: c\n${fields}`, 'c').profile);

it.each([
  ['extends: celestia-app', { binary: 'celestia-appd', member: 'celestia-appd', poll_seconds: 60, info_url: 'ignore' }],
  ['binaries: [{ name: geth, extends: geth }, { name: noded, extends: cosmos-sdk }]', { binary: 'noded' }],
  ['extends: cometbft\nwatch: { governance: {} }', { binary: 'cometbft', endpoint: 'rpc' }],
])('watches the chain with %j', (fields, expected) => {
  expect(watchOf(fields)).toMatchObject(expected);
});

it('does not watch a chain without the SDK', () => {
  expect([watchOf('extends: cometbft'), watchOf('extends: geth')]).toEqual([null, null]);
});

it('refuses a binary that the profile does not have', () => {
  expect(() => watchOf('extends: gaia\nwatch: { governance: { binary: gaia } }')).toThrow(
    /watch\.governance\.binary.*is not one of the binaries/,
  );
});
