import { expect, it } from 'vitest';
import { plannedEdit } from './edited-configs.ts';

function set(text: string, ...names: string[]) {
  const keys = names.map((name) => ({ path: name.split('.'), value: 200 }));
  return plannedEdit({ readConfig: async () => Buffer.from(text) }, '/etc/litecoin.conf', { format: 'ini', keys });
}

it.each([
  ['regtest=1', 'regtest'],
  ['testnet=1', 'test'],
  ['chain=signet', 'signet'],
  ['testnet=0', 'main'],
])('with %s, refuses a key that [%s] overrides', async (network, section) => {
  const text = `${network}\n[${section}]\nmaxmempool=100\n`;
  await expect(set(text, 'maxmempool')).rejects.toThrow(`${section}.maxmempool overrides it`);
  expect(String((await set(text, 'maxmempool', `${section}.maxmempool`)).after)).not.toContain('100');
});

it("ignores another network's section", async () => {
  expect(String((await set('[test]\nmaxmempool=100\n', 'maxmempool')).after)).toContain('maxmempool=200');
});
