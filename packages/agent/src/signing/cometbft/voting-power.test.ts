import { expect, it, onTestFinished } from 'vitest';
import { SdkNode } from '../../governance/sdk-node.ts';
import { ComponentProbes } from '../../probes/component-probes.ts';
import type { Endpoint } from '../../probes/json-request.ts';
import { addressOf, ValidatorRpcServer } from '../../testing/validator-rpc-server.ts';
import { VotingPower } from './voting-power.ts';

async function follow(marks: string) {
  const node = Object.assign(new ValidatorRpcServer(), { marks });
  const server = await node.listen();
  onTestFinished(() => server.close());
  const endpoint = new ComponentProbes({ endpoints: { rpc: { url: server.url } } }).endpoint('rpc') as Endpoint;
  const power = new VotingPower(new SdkNode(endpoint));
  return { node, read: () => power.read({ address: node.address, hasPower: true, earliest: 1, latest: node.height }) };
}

it.each([
  ['SMMM', true],
  ['SSMM', false],
  ['MMMS', false],
  ['NNNN', false],
])('after the final commits %s, a validator is absent: %s', async (marks, isAbsent) => {
  const { node, read } = await follow(`${marks}SS`);
  const absent = { [addressOf('other 0')]: 10n, ...(isAbsent && { [node.validator]: 10n }) };
  expect(await read()).toEqual({ own: 10n, total: 1800n, absent });
});

it('reads each commit once, and the validator set when it has changed', async () => {
  const { node, read } = await follow('SSSSS-');
  await read();
  node.methods.length = 0;
  node.marks += '-';
  await read();
  expect(node.methods).toEqual(['commit']);
  node.marks += '-';
  expect(await read()).toMatchObject({ own: 0n, total: 1790n });
});

it('reports nothing if the node does not serve a commit', async () => {
  const { node, read } = await follow('SSSSSS');
  node.earliest = 4;
  expect(await read()).toBeNull();
});
