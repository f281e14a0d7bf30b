import { ForwardProxy } from '@hoodcloud/testkit/forward-proxy';
import { afterEach, expect, it, vi } from 'vitest';
import { TestGateway } from '../testing/test-gateway.ts';
import { gatewayRoute, join } from './gateway-channel.ts';

afterEach(() => vi.unstubAllEnvs());

it('reaches the gateway through HTTPS_PROXY', async () => {
  const [proxy, gateway] = [await ForwardProxy.listen(), new TestGateway()];
  await gateway.listen();
  for (const name of ['https_proxy', 'http_proxy', 'no_proxy', 'NO_PROXY']) vi.stubEnv(name, undefined);
  vi.stubEnv('HTTPS_PROXY', proxy.url.replace('//', '//ann:p%40ss@'));
  const address = `gateway.test:${gateway.port}`;
  try {
    expect((await join({ address, tls: null }, 'good-token')).nodeName).toBe('validator-1');
    expect(proxy.requests).toEqual([{ line: `CONNECT ${address}`, authorization: `Basic ${btoa('ann:p@ss')}` }]);
  } finally {
    gateway.server.forceShutdown();
    await proxy.close();
  }
});

it.each([
  [{ https_proxy: 'http://p:1', NO_PROXY: 'gateway.test' }, { 'grpc.enable_http_proxy': 0 }],
  [{ HTTPS_PROXY: 'http://p:1', no_grpc_proxy: 'gateway.test' }, {}],
  [{ HTTPS_PROXY: 'socks5://p:1' }, {}],
])('connects directly with %o', (env, options) => {
  expect(gatewayRoute('gateway.test:9090', env)).toEqual({ target: 'gateway.test:9090', options });
});
