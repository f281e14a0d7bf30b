import { z } from 'zod';
import { EVENT_KINDS } from '../common/event-kinds.ts';
import { severitySchema } from '../common/fields.ts';
import { secretSource } from '../network/secret-source.ts';

const filter = {
  name: z
    .string()
    .regex(/^[a-z0-9][a-z0-9-]{0,49}$/, 'must be lower-case letters, digits and dashes, at most 50')
    .describe('A unique name that identifies the channel in the API and in hoodctl.'),
  events: z
    .union([z.literal('all'), z.array(z.enum(EVENT_KINDS)).min(1)])
    .optional()
    .describe(
      'The event kinds to send, or `all`. By default: a rollout starts, pauses, waits for ' +
        'approval, completes or fails; a rollback starts or completes; a critical incident opens. ' +
        'Chats and email also receive warning incidents, and new, passed, canceled and missed upgrades. ' +
        'Whatever is listed, they receive the end of each incident whose opening they receive.',
    ),
  chains: z
    .array(z.string().min(1))
    .min(1)
    .optional()
    .describe('Send only events of these chains. If omitted, events of every chain are sent.'),
  min_severity: severitySchema.default('info').describe('Send only events of at least this severity.'),
  max_attempts: z
    .number()
    .int()
    .min(1)
    .max(1000)
    .default(15)
    .describe('Failed attempts after which a message becomes a dead letter. The backoff grows from 2 s to 5 min.'),
};

const toPeople = {
  ...filter,
  max_per_minute: z
    .number()
    .int()
    .min(1)
    .max(600)
    .default(20)
    .describe('The maximum number of messages sent per minute.'),
};

/** Exceptions to the rule that a webhook uses HTTPS and a public address. */
const hook = {
  allow_http: z.boolean().default(false).describe('Allows a URL without TLS.'),
  allow_private_addresses: z.boolean().default(false).describe('Allows a URL whose host is in a private network.'),
};

const httpUrl = z.url({ protocol: /^https?$/, error: 'must be an http or https URL' });
const delayedBeyond = z.number().int().min(1).max(60_000);

const SEND_RESOLVED = 'Sends `incident_resolved` for each incident whose opening is sent.';

const webhookSchema = z.strictObject({
  type: z.literal('webhook').describe('Posts each event as signed JSON.'),
  ...filter,
  ...hook,
  url: httpUrl.describe('The URL that events are posted to.'),
  secret: secretSource(
    'Where to read the signing key, which is `whsec_` and 24 to 64 bytes in base64 (Standard Webhooks).',
  ),
  send_resolved: z.boolean().optional().describe(`${SEND_RESOLVED} Off if omitted.`),
  max_per_minute: delayedBeyond
    .optional()
    .describe('The maximum number of messages per minute. The rest are delayed, not dropped. Default: no limit.'),
});

const slackSchema = z.strictObject({
  type: z.literal('slack').describe('Posts messages to a Slack incoming webhook.'),
  ...toPeople,
  ...hook,
  url: secretSource('Where to read the URL of the incoming webhook. The whole URL is a secret.'),
});

const discordSchema = z.strictObject({
  type: z.literal('discord').describe('Posts messages to a Discord webhook.'),
  ...toPeople,
  ...hook,
  url: secretSource('Where to read the URL of the webhook. The whole URL is a secret.'),
});

const telegramSchema = z.strictObject({
  type: z.literal('telegram').describe('Sends messages to a chat through a Telegram bot.'),
  ...toPeople,
  ...hook,
  token: secretSource('Where to read the bot token that BotFather issued.'),
  chat_id: z
    .string()
    .regex(/^(-?\d+|@\w+)$/, 'must be the number of a chat, such as -1001234567890, or "@name" of a channel')
    .describe('The number of the chat, or `"@name"` of a public channel. The bot must be a member.'),
  thread_id: z.number().int().positive().optional().describe('The topic to post in, for a group that has topics.'),
  api_url: httpUrl.default('https://api.telegram.org').describe('The address of the Bot API, if you run your own.'),
});

const pagerDutySchema = z.strictObject({
  type: z.literal('pagerduty').describe('Opens, acknowledges and resolves a PagerDuty alert along with each incident.'),
  name: filter.name,
  chains: filter.chains,
  min_severity: severitySchema
    .default('critical')
    .describe('Open alerts only for incidents of at least this severity.'),
  max_attempts: filter.max_attempts,
  max_per_minute: delayedBeyond.default(100).describe('The maximum number of events per minute. The rest are delayed.'),
  ...hook,
  routing_key: secretSource('Where to read the integration key of an Events API v2 integration.'),
  url: httpUrl
    .default('https://events.pagerduty.com/v2/enqueue')
    .describe('The address of the Events API. Accounts in the EU use `https://events.eu.pagerduty.com/v2/enqueue`.'),
});

const emailSchema = z.strictObject({
  type: z.literal('email').describe('Sends messages by SMTP.'),
  ...toPeople,
  from: z.string().min(3).describe("The sender's email address."),
  to: z.array(z.string().min(3)).min(1).describe("The recipients' email addresses."),
  smtp: z
    .strictObject({
      host: z.string().min(1).describe('Host name or IP address of the mail server.'),
      port: z.number().int().min(1).max(65_535).describe('TCP port of the mail server.'),
      tls: z
        .enum(['implicit', 'starttls', 'none'])
        .default('starttls')
        .describe(
          '`implicit` connects with TLS. `starttls` upgrades the connection and fails ' +
            'if the server cannot. `none` is for a relay on the same host.',
        ),
      user: z.string().optional().describe('User name for SMTP authentication. Omit for a server that needs none.'),
      password: z.optional(secretSource('Where to read the password of `user`. Omit for a server that needs none.')),
    })
    .describe('The mail server that messages are sent through.'),
});

const channelSchema = z.discriminatedUnion('type', [
  webhookSchema,
  slackSchema,
  discordSchema,
  telegramSchema,
  pagerDutySchema,
  emailSchema,
]);
export type ChannelConfig = z.infer<typeof channelSchema>;

const secret = (description: string) => z.string().trim().min(1).max(4096).describe(description);

/** A channel as the API takes it: as in the file, but with its one secret given directly. */
export const channelSettingsSchema = z.discriminatedUnion('type', [
  webhookSchema.omit({ name: true }).extend({
    secret: secret('The signing key, which is `whsec_` and 24 to 64 bytes in base64 (Standard Webhooks).'),
    send_resolved: z.boolean().default(true).describe(SEND_RESOLVED),
  }),
  slackSchema.omit({ name: true, url: true }).extend({ secret: secret('The URL of the incoming webhook.') }),
  discordSchema.omit({ name: true, url: true }).extend({ secret: secret('The URL of the webhook.') }),
  telegramSchema.omit({ name: true, token: true }).extend({ secret: secret('The bot token that BotFather issued.') }),
  pagerDutySchema
    .omit({ name: true, routing_key: true })
    .extend({ secret: secret('The Events API v2 integration key.') }),
  emailSchema.omit({ name: true }).extend({
    smtp: emailSchema.shape.smtp.omit({ password: true }).describe('The mail server that messages are sent through.'),
    secret: secret('The password of `smtp.user`. Omit for a server that needs none.').optional(),
  }),
]);
export type AddedChannel = z.infer<typeof channelSettingsSchema> & { readonly name: string };
export const channelNameSchema = filter.name;

type ConfigOf<Type> = Extract<ChannelConfig | AddedChannel, { type: Type }>;
export type WebhookConfig = ConfigOf<'webhook'>;
export type SlackConfig = ConfigOf<'slack'>;
export type DiscordConfig = ConfigOf<'discord'>;
export type TelegramConfig = ConfigOf<'telegram'>;
export type PagerDutyConfig = ConfigOf<'pagerduty'>;
export type EmailConfig = ConfigOf<'email'>;

/** The file that `HOODCLOUD_NOTIFICATIONS_FILE` names: which events are sent where. */
export const notificationChannelsSchema = z.strictObject({
  channels: z
    .array(channelSchema)
    .superRefine((channels, context) => {
      channels.forEach(({ name }, index) => {
        if (channels.findIndex((other) => other.name === name) === index) return;
        context.addIssue({ code: 'custom', path: [index, 'name'], message: 'two channels have this name' });
      });
    })
    .describe('The destinations of notifications, each with its own filter.'),
});
