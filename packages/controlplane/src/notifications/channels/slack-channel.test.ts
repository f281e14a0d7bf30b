import * as fc from 'fast-check';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { HookReceiver } from '../../testing/notifications/hook-receiver.ts';
import { pausedEvent } from '../../testing/notifications/paused-event.ts';
import { slackChannel } from './slack-channel.ts';

const DISCORD = '/api/webhooks/1/token/slack';
const SLACK = '/services/T1/B1/token';
const CONFIG = {
  name: 'ops',
  type: 'slack',
  url: { env: 'URL' },
  events: 'all',
  min_severity: 'info',
  max_attempts: 3,
  max_per_minute: 5,
  allow_http: true,
  allow_private_addresses: true,
} as const;

let receiver: HookReceiver;
beforeAll(async () => {
  receiver = await HookReceiver.start();
});
afterAll(() => receiver.stop());

/** The text that arrives for a summary of 20 nodes, of which the last is critical. */
async function summary(path: string, nodeName: string): Promise<string> {
  const events = Array.from({ length: 20 }, (_, seq) =>
    pausedEvent({ seq, node_name: nodeName, severity: seq === 19 ? 'critical' : 'warning' }),
  );
  await slackChannel(CONFIG, new URL(path, receiver.url).href).send({ kind: 'summary', id: 'id', events });
  return receiver.bodies.at(-1)?.text ?? '';
}

it.each([DISCORD, `${DISCORD}?wait=true`, '/api/v10/webhooks/1/token/slack/'])(
  'fits a summary into Discord’s limit, most severe first: %s',
  async (path) => {
    const text = await summary(path, 'n'.repeat(80));
    expect(text.length).toBe(2000);
    expect(text).toMatch(/\[critical\].*Shortened/s);
  },
);

it('sends the same summary whole to Slack', async () => {
  expect((await summary(SLACK, 'n'.repeat(80))).match(/^- /gm)).toHaveLength(20);
});

it('never cuts inside a character or an escape', () => {
  const name = fc.string({ unit: fc.constantFrom('a', '&', '<', '🚀'), minLength: 160, maxLength: 200 });
  const property = fc.property(name, async (nodeName) => {
    const text = await summary(SLACK, nodeName);
    expect(text.length).toBeLessThanOrEqual(3000);
    expect(text).not.toMatch(/\p{Surrogate}|&(?!amp;|lt;)/u);
  });
  return fc.assert(property, { seed: 1, numRuns: 25 });
});

it.each(['*bold*', '_a_', '[fix](https://x.test)', '@ann', ':tada:', '```\n# Heading', `${'`'.repeat(4000)}`])(
  'shows markup in a code block that it cannot close (%#)',
  async (said) => {
    const event = pausedEvent({ data: { summary: said } });
    await slackChannel(CONFIG, receiver.url).send({ kind: 'event', id: 'id', event });
    const { text, unfurl_links } = receiver.bodies.at(-1);
    const [before, block, after] = text.split('```');
    expect([before, after]).toEqual([':warning: *hoodcloud: testchain: rollout paused (rollout 22222222)*\n', '']);
    expect(block.replaceAll('\u200b', '')).toContain(said.slice(0, 3));
    expect(text.length).toBeLessThanOrEqual(3000);
    expect(unfurl_links).toBe(false);
  },
);
