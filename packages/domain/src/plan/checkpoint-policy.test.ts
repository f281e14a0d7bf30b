import { expect, it } from 'vitest';
import { checkpointPolicy, type DataFacts } from './checkpoint-policy.ts';

const PLAIN: DataFacts = {
  migrationType: 'none',
  isFork: false,
  manifest: {},
  preset: null,
  from: '1.16.9',
  to: 'v1.17.0',
};
const geth = { chain_data: { paths: ['geth'], downgrade_damages_data: true } } as const;
const migrating = (one_way_at: 'release' | 'minor' | 'fork') => ({ chain_data: { paths: ['db'], one_way_at } });

it.each<[string, Partial<DataFacts>, string[] | null]>([
  ['an ordinary release', {}, null],
  ['a breaking one', { migrationType: 'breaking' }, ['auto', '']],
  ['one that turns it off', { migrationType: 'breaking', manifest: { checkpoint: 'off' } }, null],
  ['a validator client', { migrationType: 'breaking', preset: {} }, null],
  ['a fork with a preset', { isFork: true, preset: { chain_data: { paths: ['data'] } } }, ['implied', '']],
  ['a fork without one', { isFork: true }, null],
  ['a minor release of any client', { preset: { chain_data: { paths: ['db'] } } }, ['auto', '']],
  ['its patch', { preset: migrating('minor'), to: '1.16.10' }, null],
  ['a minor release that is declared compatible', { preset: migrating('minor'), migrationType: 'compatible' }, null],
  ['a patch of a client that refuses every downgrade', { preset: migrating('release'), to: '1.16.10' }, ['auto', '']],
  ['a change of its configs', { preset: migrating('release'), to: 'v1.16.9' }, null],
  ['a minor release of a client that migrates at forks', { preset: migrating('fork') }, null],
  ['a minor release of geth', { preset: geth }, ['auto', 'preset']],
  ['geth of an unknown version', { preset: geth, from: null }, ['auto', 'preset']],
  ['a patch of geth', { preset: geth, to: '1.16.10' }, null],
  ['geth, declared compatible', { preset: geth, migrationType: 'compatible' }, null],
  [
    'damage without a checkpoint',
    { manifest: { checkpoint: 'off', downgrade_damages_data: true } },
    ['off', 'manifest'],
  ],
])('decides the mode, and who says that a downgrade damages data, for %s', (_, facts, expected) => {
  const policy = checkpointPolicy({ ...PLAIN, ...facts });
  expect(policy && [policy.mode, policy.damageStatedBy]).toEqual(expected);
});
