import { ForwardProxy } from '@hoodcloud/testkit/forward-proxy';
import { expect, it, onTestFinished, vi } from 'vitest';
import { HookReceiver } from '../../testing/notifications/hook-receiver.ts';
import { BucketSource } from './bucket-source.ts';

it('reaches the bucket through the proxy', async () => {
  const [proxy, server] = await Promise.all([ForwardProxy.listen(), HookReceiver.start()]);
  server.answer = () => ({ status: 200, text: 'content' });
  vi.stubEnv('http_proxy', proxy.url);
  const source = new BucketSource({
    bucket: 'chains',
    prefix: '',
    region: 'us-east-1',
    pathStyle: true,
    endpoint: `http://bucket.invalid:${new URL(server.url).port}`,
    credentials: { accessKeyId: 'id', secretAccessKey: 'secret' },
  });
  onTestFinished(async () => {
    vi.unstubAllEnvs();
    await Promise.all([source.close(), proxy.close(), server.stop()]);
  });
  expect(String(await source.read('gaia/profile.yaml'))).toBe('content');
  expect(proxy.requests).toHaveLength(1);
});
