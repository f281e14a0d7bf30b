import { expect, test } from 'vitest';
import { readChecksumList } from './checksum-list.ts';
import { readCosmosRegistry } from './cosmos-registry.ts';
import { findUpgradePlan } from './upgrade-plan.ts';

const plan = { name: 'v2', height: '5000', info: 'text' };

test.each([
  ['messages[0].value.plan', { messages: [{ type: 'upgrade', value: { plan } }] }],
  ['messages[1].content.plan', { messages: [{}, { content: { plan } }] }],
  ['messages[0].value.content.value.plan', { messages: [{ value: { content: { value: { plan } } } }] }],
  ['content.value.plan', { content: { value: { plan } } }],
])('the plan of a proposal is found at %s', (field, proposal) => {
  expect(findUpgradePlan(JSON.stringify({ proposal }), 'p.json')).toEqual({
    name: 'v2',
    height: 5000,
    info: 'text',
    place: { file: 'p.json', field: `proposal.${field}.info` },
  });
});

test('a checksum list may put the algorithm before each hash', () => {
  const hash = 'a'.repeat(64);
  const { sums, defects } = readChecksumList(`sha256:${hash}  noded\n`, 'SHA256SUMS');
  expect([sums, defects]).toMatchObject([[{ name: 'noded', text: hash }], []]);
});

test('reads a height of the chain registry that is written as a string', () => {
  const versions = [{ name: 'v2', height: '5000' }];
  expect(readCosmosRegistry({ versions }, { file: 'f', version: 'v2', targetVersion: null }).height).toBe(5000);
});
