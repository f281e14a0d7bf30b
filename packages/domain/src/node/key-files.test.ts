import { expect, it } from 'vitest';
import { isKeyOrSigningState, keyFileKind } from './key-files.ts';

it.each([
  'data/priv_validator_state.json',
  'state/cosmoshub-4_priv_validator_state.json',
  'state/cosmoshub-4_share_sign_state.json',
  'validators/slashing_protection.sqlite-journal',
  'validators/slashing_protection.sqlite3-wal',
  'validator/slashprotection/a1b2.yml',
  'wallet/direct/validator.db',
  'validator-db',
  'validator-db/000005.ldb',
  'ledger/tower-1_9-7Np41.bin',
  'ledger/vote_history-7Np41.bin',
  'secure-data.json',
])('%s is signing state', (path) => {
  expect(keyFileKind(path)).toBe('signing_state');
});

it.each([
  'config/priv_validator_key.json',
  'geth/nodekey',
  'keystore/UTC--account',
  'keyring-file/operator.info',
  'validators/0xa1/voting-keystore.json',
  'beacon/network/key',
  'staking/staker.key',
  'validator-keypair.json',
])('%s is a key', (path) => {
  expect(keyFileKind(path)).toBe('key');
});

it.each(['jwt.hex', 'geth/jwtsecret', 'staking/staker.crt', 'wallet-password.txt'])('%s is a credential', (path) => {
  expect(keyFileKind(path)).toBe('credential');
});

it.each([
  'data/state.db/000005.ldb',
  'geth/chaindata/000012.sst',
  'beaconchaindata/beaconchain.db',
  'data/upgrade-info.json',
  'config/config.toml',
  'bin/solana-keygen',
])('%s is none of them', (path) => {
  expect(isKeyOrSigningState(path)).toBe(false);
});
