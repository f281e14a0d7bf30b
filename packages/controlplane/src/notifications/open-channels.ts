import { readYamlBytes } from '@hoodcloud/contracts/common/read-input-file';
import {
  type AddedChannel,
  type ChannelConfig,
  notificationChannelsSchema,
} from '@hoodcloud/contracts/files/notification-channels';
import { FileFormatError, parseYamlFile } from '@hoodcloud/contracts/files/yaml-file';
import { readSecret, type SecretSource } from '@hoodcloud/contracts/network/secret-source';
import { ConfigError } from '../config/config.ts';
import type { Logger } from '../feature/feature.ts';
import { missesEnds } from './channel-filter.ts';
import { discordChannel } from './channels/discord-channel.ts';
import { emailChannel } from './channels/email-channel.ts';
import { pagerDutyChannel } from './channels/pagerduty-channel.ts';
import { slackChannel } from './channels/slack-channel.ts';
import { telegramChannel } from './channels/telegram-channel.ts';
import { webhookChannel, webhookKey } from './channels/webhook-channel.ts';
import type { NotificationChannel } from './message/notification-message.ts';

export interface OpenChannel {
  readonly config: ChannelConfig;
  readonly channel: NotificationChannel;
}

/**
 * Reads the channels file and the secrets that it refers to.
 * @throws ConfigError with the file, line and field, or with the channel whose secret is missing or invalid
 */
export async function openChannels(
  file: string,
  env: NodeJS.ProcessEnv,
  log?: Pick<Logger, 'warn'>,
): Promise<OpenChannel[]> {
  const configs = await readConfigs(file);
  for (const { name } of configs.filter(missesEnds)) {
    log?.warn({ channel: name }, 'this webhook is not told when an incident ends; set send_resolved to true or false');
  }
  return Promise.all(
    configs.map(async (config) => ({ config, channel: openChannel(config, await secretOf(config, env), log) })),
  );
}

async function readConfigs(file: string): Promise<ChannelConfig[]> {
  try {
    return parseYamlFile(file, await readYamlBytes(file), notificationChannelsSchema).channels;
  } catch (error) {
    if (error instanceof FileFormatError) throw new ConfigError(error.problems);
    const why = error instanceof Error ? error.message : String(error);
    throw new ConfigError([`HOODCLOUD_NOTIFICATIONS_FILE can't be read: ${why}`]);
  }
}

async function secretOf(config: ChannelConfig, env: NodeJS.ProcessEnv): Promise<string | undefined> {
  const source = secretSourceOf(config);
  if (!source) return undefined;
  return readSecret(source, env).catch((error: Error) => {
    throw wrong(config.name, error.message);
  });
}

function secretSourceOf(config: ChannelConfig): SecretSource | undefined {
  if (config.type === 'webhook') return config.secret;
  if (config.type === 'telegram') return config.token;
  if (config.type === 'pagerduty') return config.routing_key;
  return config.type === 'email' ? config.smtp.password : config.url;
}

/**
 * Checks a channel's secret and returns its sender. It connects to nothing yet.
 * @throws ConfigError that says what the secret must look like, without repeating it
 */
export function openChannel(
  config: ChannelConfig | AddedChannel,
  secret = '',
  log?: Pick<Logger, 'warn'>,
): NotificationChannel {
  const secretUrl = (): string => {
    if (/^https?:\/\//.test(secret) && URL.canParse(secret)) return secret;
    throw wrong(config.name, 'its secret must contain an http or https URL');
  };
  switch (config.type) {
    case 'webhook': {
      const key = webhookKey(secret);
      if (key) return webhookChannel(config, key);
      throw wrong(
        config.name,
        'its secret must be whsec_ and base64 of 24 to 64 bytes: echo "whsec_$(openssl rand -base64 32)"',
      );
    }
    case 'slack':
      return slackChannel(config, secretUrl());
    case 'discord':
      if (!/\/(slack|github)\/?$/.test(new URL(secretUrl()).pathname)) return discordChannel(config, secret);
      throw wrong(config.name, 'its URL must end with the token, as Discord shows it; remove the suffix');
    case 'telegram':
      if (/^\d+:[\w-]+$/.test(secret)) return telegramChannel(config, secret, log);
      throw wrong(config.name, 'its secret must be a bot token: a number, a colon and a key');
    case 'pagerduty':
      if (/^\w{32}$/.test(secret)) return pagerDutyChannel(config, secret);
      throw wrong(config.name, 'its secret must be an integration key of 32 characters');
    case 'email':
      return emailChannel(config, secret);
  }
}

function wrong(channel: string, what: string): ConfigError {
  return new ConfigError([`notification channel "${channel}": ${what}`]);
}
