import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { until } from '@hoodcloud/testkit/until';
import type { V1Pod } from '@kubernetes/client-node';
import { expect, it, onTestFinished } from 'vitest';
import { SdkNode } from '../governance/sdk-node.ts';
import { PodProbes } from './pod-probes.ts';
import { clientsOfPod } from './recognize-pod.ts';

async function nodeAt(host: string, port: number): Promise<number> {
  const server = createServer((_, response) => response.end(JSON.stringify({ result: { host } })));
  onTestFinished(() => void server.close().closeAllConnections());
  await once(server.listen(port, host), 'listening');
  return (server.address() as AddressInfo).port;
}

it('lets a reader follow a pod to its next address, and never ask the one that it has left', async () => {
  const port = await nodeAt('127.0.0.2', await nodeAt('127.0.0.3', 0));
  const containers = [{ name: 'node', image: 'cometbft:v0.38.21', args: ['start'] }];
  const [client] = await clientsOfPod({ containers }, { 'hoodcloud.io/rpc-port': String(port) });
  const podAt = (podIP: string) =>
    ({ status: { podIP, containerStatuses: [{ name: 'node', state: { running: {} } }] } }) as V1Pod;
  let pod: V1Pod | null = podAt('127.0.0.2');
  const probes = new PodProbes({ pod: async () => pod }, 'validator-0', client);
  await probes.locate();
  const reader = new SdkNode(probes.endpoint('rpc'));
  expect(await reader.call('status', {})).toEqual({ host: '127.0.0.2' });

  pod = null;
  await until('the pod to be missed', () => probes.locate());
  await expect(reader.call('status', {})).rejects.toThrow('validator-0 is not running');

  pod = podAt('127.0.0.3');
  await probes.locate();
  expect(await reader.call('status', {})).toEqual({ host: '127.0.0.3' });
});
