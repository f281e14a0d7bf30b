import { readYamlBytes } from '@hoodcloud/contracts/common/read-input-file';
import { type ChannelConfig, notificationChannelsSchema } from '@hoodcloud/contracts/files/notification-channels';
import { FileFormatError, parseYamlFile } from '@hoodcloud/contracts/files/yaml-file';
import { readSecret, type SecretSource } from '@hoodcloud/contracts/network/secret-source';
import { ConfigError } from '../config/config.ts';
import type { Logger } from '../feature/feature.ts';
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
  return Promise.all(configs.map(async (config) => ({ config, channel: await openChannel(config, env, log) })));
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

async function openChannel(
  config: ChannelConfig,
  env: NodeJS.ProcessEnv,
  log?: Pick<Logger, 'warn'>,
): Promise<NotificationChannel> {
  const secret = (source: SecretSource) =>
    readSecret(source, env).catch((error: Error) => {
      throw wrong(config.name, error.message);
    });
  const secretUrl = async (source: SecretSource) => {
    const url = await secret(source);
    if (/^https?:\/\//.test(url) && URL.canParse(url)) return url;
    throw wrong(config.name, 'the secret that url refers to must contain an http or https URL');
  };
  switch (config.type) {
    case 'webhook': {
      const key = webhookKey(await secret(config.secret));
      if (key) return webhookChannel(config, key);
      throw wrong(
        config.name,
        'its secret must be whsec_ and base64 of 24 to 64 bytes: echo "whsec_$(openssl rand -base64 32)"',
      );
    }
    case 'slack':
      return slackChannel(config, await secretUrl(config.url));
    case 'discord': {
      const url = await secretUrl(config.url);
      if (!/\/(slack|github)\/?$/.test(new URL(url).pathname)) return discordChannel(config, url);
      throw wrong(config.name, 'its URL must end with the token, as Discord shows it; remove the suffix');
    }
    case 'telegram': {
      const token = await secret(config.token);
      if (/^\d+:[\w-]+$/.test(token)) return telegramChannel(config, token, log);
      throw wrong(config.name, 'the secret that token refers to must be a bot token: a number, a colon and a key');
    }
    case 'pagerduty': {
      const key = await secret(config.routing_key);
      if (/^\w{32}$/.test(key)) return pagerDutyChannel(config, key);
      throw wrong(config.name, 'the secret that routing_key refers to must be an integration key of 32 characters');
    }
    case 'email': {
      const { password } = config.smtp;
      return emailChannel(config, password ? await secret(password) : null);
    }
  }
}

function wrong(channel: string, what: string): ConfigError {
  return new ConfigError([`notification channel "${channel}": ${what}`]);
}
