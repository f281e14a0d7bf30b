import type { NotificationChannelView } from '@hoodcloud/contracts/http/notifications';
import { Argument, type Command, Option } from 'commander';
import type { CommandIo, GlobalOptions } from '../command/command-io.ts';
import { wholeNumber } from '../command/option-values.ts';
import { ask, pipedLine } from '../command/questions.ts';
import { UsageError } from '../core/cli-error.ts';

export type ChannelType = NotificationChannelView['type'];

/** What the secret of each type is, and the flags that it cannot do without. */
const TYPES: Readonly<Record<ChannelType, { secret: string; needs?: readonly string[] }>> = {
  slack: { secret: 'URL of the incoming webhook' },
  discord: { secret: 'URL of the webhook' },
  telegram: { secret: 'bot token', needs: ['--chat-id'] },
  pagerduty: { secret: 'integration key' },
  email: { secret: 'password of the SMTP user', needs: ['--from', '--to', '--smtp-host'] },
  webhook: { secret: 'signing key (whsec_ and base64)', needs: ['--endpoint'] },
};

const AFTER = `
Without --secret, the secret is asked for or read from standard input, which keeps it out of your shell's history:
${Object.entries(TYPES)
  .map(([type, { secret }]) => `  ${type.padEnd(11)}the ${secret}`)
  .join('\n')}

  $ hoodctl notification add ops slack
  $ hoodctl notification add phones telegram --chat-id=-1001234567890 < token.txt`;
const HELP = { next: 'hoodctl notification add --help' };

export type ChannelFlags = GlobalOptions & Readonly<Record<string, unknown>>;

const list = (text: string, before: string[] = []): string[] => [...before, ...text.split(',')];

/** The arguments and flags that describe a channel. */
export function withChannelFlags(command: Command): Command {
  return command
    .argument('<channel>', 'name of the channel; one of the same name is replaced')
    .addArgument(new Argument('<type>', 'where it sends to').choices(Object.keys(TYPES)))
    .option('--secret <text>', 'see below')
    .option('--chains <ids>', 'only events of these chains, comma-separated', list)
    .option('--events <kinds>', 'these kinds of event, comma-separated, or all', list)
    .option('--min-severity <level>', 'only events of at least this severity: info, warning or critical')
    .option('--max-per-minute <count>', 'the most messages in a minute', wholeNumber)
    .option('--endpoint <url>', "a webhook's URL, or another API address for PagerDuty or Telegram")
    .option('--allow-http', 'allow a URL without TLS')
    .option('--allow-private-addresses', 'allow a URL in a private network')
    .option('--chat-id <id>', 'Telegram: the chat')
    .option('--thread-id <id>', 'Telegram: the topic', wholeNumber)
    .option('--from <address>', 'email: the sender')
    .option('--to <addresses>', 'email: the recipients, comma-separated', list)
    .option('--smtp-host <host>', 'email: the mail server')
    .option('--smtp-port <port>', 'email: its port', wholeNumber, 587)
    .option('--smtp-tls <mode>', 'email: starttls (the default), implicit or none')
    .option('--smtp-user <name>', 'email: the user, if the server needs one')
    .addHelpText('after', AFTER);
}

/** The request body. The server refuses the fields that the type does not have. */
export async function channelSettings(io: CommandIo, type: ChannelType, flags: ChannelFlags): Promise<object> {
  const missing = TYPES[type].needs?.filter((flag) => flags[new Option(flag).attributeName()] === undefined) ?? [];
  if (missing.length > 0) throw new UsageError(`A channel of type ${type} needs ${missing.join(', ')}.`, HELP);
  return {
    type,
    secret: type === 'email' && flags.smtpUser === undefined ? undefined : await secretOf(io, type, flags),
    chains: flags.chains,
    events: String(flags.events) === 'all' ? 'all' : flags.events,
    min_severity: flags.minSeverity,
    max_per_minute: flags.maxPerMinute,
    [type === 'telegram' ? 'api_url' : 'url']: flags.endpoint,
    allow_http: flags.allowHttp,
    allow_private_addresses: flags.allowPrivateAddresses,
    chat_id: flags.chatId,
    thread_id: flags.threadId,
    from: flags.from,
    to: flags.to,
    smtp: flags.smtpHost && { host: flags.smtpHost, port: flags.smtpPort, tls: flags.smtpTls, user: flags.smtpUser },
  };
}

async function secretOf(io: CommandIo, type: ChannelType, flags: ChannelFlags): Promise<unknown> {
  const what = TYPES[type].secret;
  const secret = flags.secret ?? (await ask(io, `Paste the ${what}:`)) ?? (await pipedLine());
  if (!secret) throw new UsageError(`Give the ${what}, on standard input or with --secret.`, HELP);
  // This mistake would send the API key to the chat service.
  if (secret === flags.url) throw new UsageError("--url is the control plane's address, not the channel's.", HELP);
  return secret;
}
