import { Client, credentials } from '@grpc/grpc-js';
import { GoAway_Reason } from '@hoodcloud/contracts/wire/agent-v1';
import { pino } from 'pino';
import { expect, it } from 'vitest';
import { TestGateway } from '../testing/test-gateway.ts';
import { GatewayClient } from './gateway-client.ts';

/** Nothing should listen on a port below 1024 on a test machine. */
const NOBODY = '127.0.0.1:1';

it('retries, without crashing, when the gateway refuses while the hello is being built', async () => {
  const ending = new AbortController();
  const reasons: string[] = [];
  const log = pino({ hooks: { logMethod: ([fields]) => void reasons.push((fields as { reason: string }).reason) } });
  let channel: Client | undefined;
  const client = new GatewayClient({
    openChannel: async () => {
      channel = new Client(NOBODY, credentials.createInsecure());
      return channel;
    },
    credential: async () => 'secret',
    log,
    random: () => 0,
    listener: {
      hello: async () => {
        // Wait until the channel reports the refusal.
        await new Promise((refused) => channel?.waitForReady(Date.now() + 300, refused));
        if (reasons.length === 1) ending.abort();
        return { instanceNonce: 'test' };
      },
      onWelcome: () => undefined,
      onCommand: () => undefined,
      onPreflight: async () => null,
      onResultAck: () => undefined,
      onLost: () => undefined,
      onAway: () => undefined,
    },
  });
  await client.run(ending.signal);
  expect(reasons).toEqual(['connect ECONNREFUSED 127.0.0.1:1']); // without gRPC's own prefix
});

it("uses the gateway's reconnect window after a lost session, and its own backoff after that", async () => {
  const gateway = new TestGateway();
  await gateway.listen();
  const ending = new AbortController();
  const delays: number[] = [];
  const log = pino({
    hooks: {
      logMethod: ([fields]) => {
        const { delayMs } = fields as { delayMs?: number };
        if (delayMs === undefined) return;
        delays.push(delayMs);
        if (delays.length === 3) ending.abort();
      },
    },
  });
  const client = new GatewayClient({
    openChannel: async () => new Client(`127.0.0.1:${gateway.port}`, credentials.createInsecure()),
    credential: async () => 'secret',
    log,
    random: () => 0.001,
    listener: {
      hello: async () => ({ instanceNonce: 'test' }),
      onWelcome: () => {
        const goAway = { reason: GoAway_Reason.SHUTTING_DOWN, reconnectWindowMs: 90_000, message: 'stops' };
        gateway.say({ case: 'goAway', value: goAway });
      },
      onCommand: () => undefined,
      onCommandsSent: () => undefined,
      onPreflight: async () => null,
      onResultAck: () => undefined,
      onLost: () => undefined,
      onAway: () => gateway.server.forceShutdown(),
    },
  });
  await client.run(ending.signal);
  expect(delays).toEqual([90, 2, 4]);
});

it('does not back off while an answer is urgent', async () => {
  const ending = new AbortController();
  const delays: number[] = [];
  const client = new GatewayClient({
    openChannel: () => Promise.reject(new Error('refused')),
    log: { warn: ({ delayMs }) => delays.push(delayMs) === 4 && ending.abort() },
    random: () => 1,
    isUrgent: () => delays.length < 3,
    listener: { onAway: () => undefined },
  });
  await client.run(ending.signal);
  expect(delays.slice(0, 3)).toEqual([1_000, 1_000, 1_000]);
  expect(delays[3]).toBeGreaterThan(1_000);
});
