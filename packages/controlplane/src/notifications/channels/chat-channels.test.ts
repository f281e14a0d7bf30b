import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { HookReceiver } from '../../testing/notifications/hook-receiver.ts';
import { pausedEvent } from '../../testing/notifications/paused-event.ts';
import { openChannels } from '../open-channels.ts';

const TOKEN = '123456:AAE-token_of-the-bot';
const KEY = 'k'.repeat(32);
const HOSTILE = fc.string({
  unit: fc.constantFrom(...'a *_~`|<>[]()#@:-\\&\n', '🚀', '@everyone', '```', 'https://x.test', '/start'),
  minLength: 1,
  maxLength: 3000,
  size: 'max',
});
const RUNS = { seed: 1, numRuns: 25 };

let folder: string;
let receiver: HookReceiver;
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'hoodcloud-chats-'));
  receiver = await HookReceiver.start();
});
afterAll(() => Promise.all([receiver.stop(), rm(folder, { recursive: true })]));

afterEach(() => {
  receiver.answer = () => ({ status: 204 });
});

async function opened(fields: string, secret: string) {
  const file = join(folder, 'channels.yaml');
  await writeFile(file, `channels:\n  - { name: ops, allow_http: true, allow_private_addresses: true, ${fields} }\n`);
  const [{ channel }] = await openChannels(file, { S: secret });
  return async (event: object) => {
    await channel.send({ kind: 'event', id: 'id', event: pausedEvent(event) });
    const { path, body } = receiver.received.at(-1);
    return { path, post: JSON.parse(body) };
  };
}

const discord = (url = `${receiver.url}?thread_id=7`) => opened('type: discord, url: { env: S }', url);
const telegram = (token = TOKEN, chat = '-1001234567890') =>
  opened(`type: telegram, token: { env: S }, chat_id: ${chat}, thread_id: 7, api_url: "${receiver.url}/"`, token);
const pagerDuty = (key = KEY) => opened(`type: pagerduty, routing_key: { env: S }, url: "${receiver.url}"`, key);
const saying = (summary: string) => ({ data: { summary } });

describe('Discord', () => {
  it('waits for the message to be saved, in the thread of the URL, and allows no mention', async () => {
    const { path, post } = await (await discord())(saying('[fix](https://x.test) @everyone'));
    expect(path).toBe('/hook?thread_id=7&wait=true');
    expect(post.allowed_mentions).toEqual({ parse: [] });
    expect(post.content).toContain('\n\\[fix\\](https\\://x.test) \\@everyone\n');
  });

  it('gets at most 2,000 characters, and no markup but the bold subject', async () => {
    const send = await discord();
    const property = fc.property(HOSTILE, async (text) => {
      const { content } = (await send(saying(text))).post;
      expect(content.length).toBeLessThanOrEqual(2000);
      expect(content).not.toMatch(/\p{Surrogate}/u);
      expect(content.replace(/\\[^\w\s…]|\\_/g, 'x').match(/[\\*_~`|<>[\]#@:]|^-/gm)).toEqual(['*', '*', '*', '*']);
    });
    await fc.assert(property, RUNS);
  });
});

describe('Telegram', () => {
  it('posts to the chat and topic as the bot, without markup', async () => {
    const { path, post } = await (await telegram())(saying('<b>*x*</b>'));
    expect(path).toBe(`/hook/bot${TOKEN}/sendMessage`);
    expect(post).toMatchObject({ chat_id: '-1001234567890', message_thread_id: 7 });
    expect(post).not.toHaveProperty('parse_mode');
    expect(post.text).toContain('\n<b>*x*</b>\n');
  });

  it('gets at most 4,096 characters, all of them preformatted after the subject', async () => {
    const send = await telegram();
    const property = fc.property(HOSTILE, async (summary) => {
      const { text, entities } = (await send(saying(summary))).post;
      const [subject, body] = entities.map(({ offset, length }) => text.slice(offset, offset + length));
      expect(text.length).toBeLessThanOrEqual(4096);
      expect(text).not.toMatch(/\p{Surrogate}/u);
      expect(subject).toBe('⚠️ hoodcloud: testchain: rollout paused (rollout 22222222)');
      expect(`${subject}\n${body}`).toBe(text);
    });
    await fc.assert(property, RUNS);
  });
});

it('gives PagerDuty a summary of one line and at most 1,024 characters', async () => {
  const send = await pagerDuty();
  const property = fc.property(HOSTILE, async (text) => {
    const { summary } = (await send({ kind: 'incident_opened', node_name: 'val-1', ...saying(text) })).post.payload;
    expect(summary.length).toBeLessThanOrEqual(1024);
    expect(summary).toMatch(/^testchain: val-1: [^\n\p{Surrogate}]+$/u);
  });
  await fc.assert(property, RUNS);
});

it('keeps a plain mention from notifying everyone through a Slack-compatible webhook', async () => {
  const send = await opened('type: slack, url: { env: S }', receiver.url);
  expect((await send(saying('@everyone @here @channel @ALL'))).post.text).not.toMatch(/@\w/);
});

it.each([
  ['Telegram', telegram, '{"ok":false,"error_code":429,"parameters":{"retry_after":14}}', 14_000],
  ['Discord', discord, '{"message": "You are being rate limited.", "retry_after": 0.337, "global": false}', 337],
])('waits as long as %s asks, and shows no secret', async (_, open, text, retryAfterMs) => {
  const send = await open();
  const { answer } = receiver;
  receiver.answer = () => ({ status: 429, text });
  const error = await send({}).catch((reason) => reason);
  receiver.answer = answer;
  expect(error).toMatchObject({ permanent: false, retryAfterMs });
  expect(error.message).not.toMatch(/hook\b.*[/?]|token_of/);
});

it.each([
  ['a token with the prefix of the URL', () => telegram(`bot${TOKEN}`), /"ops": .*must be a bot token/],
  ['the title of a chat', () => telegram(TOKEN, 'My group'), /channels\.yaml:2:\d+: .*number of a chat/],
  ['a key of the REST API', () => pagerDuty('u+short-key'), /"ops": .*integration key of 32/],
  ['Discord’s address for Slack messages', () => discord(`${receiver.url}/slack`), /"ops": .*remove the suffix/],
])('refuses %s', async (_, open, complaint) => {
  await expect(open()).rejects.toThrow(complaint);
});

describe('a refusal that is about the channel', () => {
  const refusal = (description: string, parameters?: object) => ({
    status: 400,
    text: JSON.stringify({ ok: false, error_code: 400, description: `Bad Request: ${description}`, parameters }),
  });

  it('follows a Telegram group that became a supergroup', async () => {
    const moved = refusal('group chat was upgraded to a supergroup chat', { migrate_to_chat_id: -1009 });
    receiver.answer = ({ body }) => (JSON.parse(body).chat_id === '-1009' ? { status: 200 } : moved);
    expect((await (await telegram())(saying('x'))).post.chat_id).toBe('-1009');
  });

  it("is avoided for Telegram's General topic, which must not be named", async () => {
    const send = await opened(
      `type: telegram, token: { env: S }, chat_id: 5, thread_id: 1, api_url: "${receiver.url}"`,
      TOKEN,
    );
    expect((await send(saying('x'))).post).not.toHaveProperty('message_thread_id');
  });

  it.each([
    [telegram, refusal('chat not found'), false],
    [telegram, refusal('message thread not found'), false],
    [telegram, refusal('not enough rights to send text messages to the chat'), false],
    [telegram, refusal('message is too long'), true],
    [() => opened('type: slack, url: { env: S }', receiver.url), { status: 410, text: 'channel_is_archived' }, false],
    [pagerDuty, { status: 400, text: 'Invalid routing key' }, false],
    [discord, { status: 400, text: '{"message": "Unknown Channel", "code": 10003}' }, false],
  ])('keeps the message, unlike one about the message: %#', async (open, answer, permanent) => {
    receiver.answer = () => answer;
    await expect((await open())(saying('x'))).rejects.toMatchObject({ permanent });
  });

  it('stops the requests to a Discord webhook that was deleted', async () => {
    const agents = [];
    receiver.answer = ({ headers }) => {
      agents.push(headers['user-agent']);
      return { status: 404, text: '{"message": "Unknown Webhook", "code": 10015}' };
    };
    const send = await discord();
    await expect(send(saying('x'))).rejects.toThrow('was deleted');
    await expect(send(saying('x'))).rejects.toThrow('was deleted');
    expect(agents).toEqual([expect.stringMatching(/^DiscordBot \(.+, .+\)$/)]);
  });
});
