import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { addedKeys, withLoaded } from './key-inventory.ts';
import { changedKeySetting, keySettingsIn } from './key-settings.ts';

const BY_ROLE = 'DIR=/own\nif [ "$ROLE" = failover ]; then\n DIR=/other\nfi\nexec gaiad start --home "$DIR"';
const valuesIn = (text) => keySettingsIn(text, 'gaiad').map(({ value }) => value);

it.each([
  ['gaiad start --home /a/ \\\r\n  --priv_validator_key_file=k.json', ['/a', 'k.json']],
  ['"GAIAD_HOME=/a" JAVA_HOME=/j DAEMON_HOME=/d', ['/a']],
  ['DIR=/a\nKEY="$DIR/k.json"\nexec agave-validator --identity "$KEY" # --identity /old', ['/a/k.json']],
  ['HOME=/srv/u\ngaiad --home %h/.gaia', ['/srv/u/.gaia']],
  ['\ufeff# validator-keys: /old\nvalidator-keys:\n  - "/a:/b"\n  - /c:/d\nnetwork: x', ['/a:/b', '/c:/d']],
  ['validators-dir = "/my keys"', ['/my keys']],
  ['polkadot --validator --name x', ['--validator']],
  ['lighthouse bn --validator-monitor-auto --graffiti x', []],
])('reads %j', (text, values) => {
  expect(valuesIn(text)).toEqual(values);
  expect(valuesIn(text.replace(/\r?\n/g, '\r\n'))).toEqual(values);
});

it.each([
  ['--home /own', '--home /other', true, true],
  ['', '--priv_validator_key_file k', true, true],
  ['--priv_validator_key_file k', '', true, false],
  ['--priv_validator_laddr tcp://a', '', true, false],
  ['--home /own', '', true, false],
  [`ROLE=normal\n${BY_ROLE}`, `ROLE=failover\n${BY_ROLE}`, true, true],
  [BY_ROLE, BY_ROLE.replace('/own', '/other'), true, true],
  [BY_ROLE, `LOG=debug\n${BY_ROLE} --log $LOG`, false, false],
  ['', '--home /own', false, false],
  ['--home ~/own', '--home /own', false, false],
  ['--datadir /a', '--data-dir=/a --log debug', false, false],
  ['', '--priv_validator_laddr tcp://a', false, false],
  ['--priv_validator_laddr tcp://a', '--priv_validator_laddr tcp://b', false, false],
])('%j to %j is a change: %s, and for an undo: %s', (from, to, ...expected) => {
  const [before, now] = [from, to].map((text) => keySettingsIn(text, 'gaiad'));
  const change = (isRestored) => changedKeySetting({ before, now, isRestored, isOwnHome: (path) => path === '/own' });
  expect([false, true].map(change).map(Boolean)).toEqual(expected);
});

it('finds a flag whatever a comment beside it says', async () => {
  await fc.assert(
    fc.property(fc.string(), fc.stringMatching(/^\/[\w.]+$/), (comment, path) => {
      expect(valuesIn(`#${comment}\nnode --wallet-dir ${path} #${comment}`)).toEqual([path]);
    }),
    { seed: 1 },
  );
});

it('counts exactly the keys on disk that are not loaded, and are new or were loaded once', async () => {
  const ids = fc.subarray(['a', 'b', 'c', 'd']);
  const stored = (some) => some.map((id) => ({ id, path: id }));
  await fc.assert(
    fc.property(ids, fc.array(ids), ids, (atStart, lists, now) => {
      const inventory = lists.reduce((known, list) => withLoaded(known, list), {
        atStart: stored(atStart),
        dropped: [],
      });
      const isAdded = (id) => !lists.at(-1)?.includes(id) && (!atStart.includes(id) || lists.flat().includes(id));
      expect(addedKeys(inventory, stored(now), false)).toEqual(stored(now.filter(isAdded)));
    }),
    { seed: 1 },
  );
});
