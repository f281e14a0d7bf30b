import { once } from 'node:events';
import { createServer } from 'node:http';
import { expect, it } from 'vitest';
import { networkErrorText } from './network-error.ts';

it('says so when a server that was asked over https speaks plain http', async () => {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const error = await fetch(`https://127.0.0.1:${server.address().port}/`).catch((thrown) => thrown);
  server.close();
  expect(networkErrorText(error)).toBe('the server does not speak TLS, and may expect plain http');
});
