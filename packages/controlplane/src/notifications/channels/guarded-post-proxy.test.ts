import { ForwardProxy } from '@hoodcloud/testkit/forward-proxy';
import { expect, it, onTestFinished, vi } from 'vitest';
import { HookReceiver } from '../../testing/notifications/hook-receiver.ts';
import { guardedPost } from './guarded-post.ts';

it('posts through the proxy, and still refuses a private address', async () => {
  const [proxy, receiver] = [await ForwardProxy.listen(), await HookReceiver.start()];
  onTestFinished(async () => {
    vi.unstubAllEnvs();
    await Promise.all([proxy.close(), receiver.stop()]);
  });
  vi.stubEnv('http_proxy', proxy.url);
  vi.stubEnv('no_proxy', 'none');
  const url = receiver.url.replace('127.0.0.1', 'hooks.test');
  await guardedPost({ url, allow_http: true, allow_private_addresses: true }, '{}', {});
  const guarded = guardedPost({ url: receiver.url, allow_http: true, allow_private_addresses: false }, '{}', {});
  await expect(guarded).rejects.toThrow(/allow_private_addresses/);
  expect(proxy.requests.map(({ line }) => line)).toEqual([`POST ${url}`]);
});
