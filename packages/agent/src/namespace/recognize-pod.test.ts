import type { V1Container } from '@kubernetes/client-node';
import { expect, it } from 'vitest';
import { clientsOfPod } from './recognize-pod.ts';

async function found(containers: Partial<V1Container>[], annotations = {}) {
  const named = containers.map((one, index) => ({ name: `c${index}`, ...one }));
  return (await clientsOfPod({ containers: named }, annotations)).map(
    ({ container, binaryName, settings, endpoints }) => {
      const ports = Object.entries(endpoints).map(([name, { port }]) => `${name}=${port}`);
      return [container, settings.client.preset, binaryName, ...ports].join(' ');
    },
  );
}

it('recognizes clients by their image, takes ports from their arguments, and skips sidecars', async () => {
  const geth = {
    image: 'ethereum/client-go:v1.16.9',
    args: ['--http', '--http.port=$(PORT)'],
    env: [{ name: 'PORT', value: '9545' }],
  };
  const lighthouse = { image: 'sigp/lighthouse:v7.0.0', command: ['lighthouse', 'bn', '--http'] };
  expect(await found([{ image: 'envoyproxy/envoy:v1' }, geth, lighthouse])).toEqual([
    'c1 geth geth rpc=9545',
    'c2 lighthouse lighthouse beacon=5052',
  ]);
});

it('recognizes a client in a shell script, whatever its image', async () => {
  const command = ['sh', '-c', 'echo hello; exec gaiad start --rpc.laddr tcp://0.0.0.0:36657'];
  expect(await found([{ image: 'example.org/ours:1', command }])).toEqual(['c0 gaia gaiad rpc=36657']);
});

it("takes a port of the endpoint's name for a setting in a file that it cannot read", async () => {
  const ports = [{ name: 'metrics', containerPort: 9000 }];
  expect(await found([{ image: 'cometbft/cometbft:v0.38.21', ports }])).toEqual([
    'c0 cometbft cometbft rpc=26657 metrics=9000',
  ]);
});

it('needs an annotation for an unknown client, and then names it after its image', async () => {
  const pod = [{ image: 'example.org/mychaind:v1', args: ['start'] }];
  await expect(found(pod)).rejects.toThrow('hoodcloud.io/client');
  const annotations = { 'hoodcloud.io/client': 'cosmos-sdk', 'hoodcloud.io/rpc-port.c0': '1234' };
  expect(await found(pod, annotations)).toEqual(['c0 cosmos-sdk mychaind rpc=1234']);
});

it.each([
  ['hoodcloud.io/client', 'comet', 'which is not a preset'],
  ['hoodcloud.io/rpc-port', 'rpc', 'must be a port'],
])('refuses %s: %s', async (key, value, message) => {
  await expect(found([{ image: 'cometbft/cometbft:v1' }], { [key]: value })).rejects.toThrow(message);
});
