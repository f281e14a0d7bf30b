import { networkErrorText } from '@hoodcloud/domain/network/network-error';
import { guardedRequest, PrivateAddressError } from '../../network/guarded-request.ts';
import { DeliveryError } from '../message/notification-message.ts';

const TIMEOUT_MS = 10_000;
/** How much of an error response is shown to operators. */
const SHOWN_OF_ANSWER = 200;
const READ_OF_ANSWER = 65_536;

export interface HookAddress {
  readonly url: string;
  readonly allow_http: boolean;
  readonly allow_private_addresses: boolean;
}

/**
 * Posts to a webhook without following redirects.
 * @throws DeliveryError when the address is blocked or unreachable, or the status is not 2xx
 */
export async function guardedPost(hook: HookAddress, body: string, headers: Record<string, string>): Promise<void> {
  const url = new URL(hook.url);
  if (url.protocol !== 'https:' && !hook.allow_http) {
    throw new DeliveryError(
      'the webhook is not called without TLS; use an https URL, or set allow_http (--allow-http)',
    );
  }
  const answer = await post(url, body, headers, hook.allow_private_addresses).catch((cause: unknown) => {
    if (cause instanceof PrivateAddressError) {
      throw new DeliveryError(
        `the webhook is not called: ${cause.message}; set allow_private_addresses (--allow-private-addresses) to permit this`,
      );
    }
    throw new DeliveryError(`the webhook was not reached: ${networkErrorText(cause)}`, { cause });
  });
  if (answer.status >= 200 && answer.status < 300) return;
  throw refused(answer);
}

interface HookAnswer {
  readonly status: number;
  readonly retryAfter: string | undefined;
  readonly text: string;
}

async function post(url: URL, body: string, headers: Record<string, string>, anywhere: boolean): Promise<HookAnswer> {
  const options = {
    method: 'POST',
    headers: { 'content-type': 'application/json', 'user-agent': 'hoodcloud', ...headers },
    signal: AbortSignal.timeout(TIMEOUT_MS),
  };
  const response = await guardedRequest(url, options, anywhere, body);
  // Error pages often repeat the path, which is the secret of most channels.
  const secrets = [url.pathname + url.search, url.pathname].filter((path) => path !== '/');
  let text = '';
  for await (const chunk of response.setEncoding('utf8')) text = (text + chunk).slice(0, READ_OF_ANSWER);
  text = secrets.reduce((masked, path) => masked.replaceAll(path, '/***'), text).slice(0, SHOWN_OF_ANSWER);
  return { status: response.statusCode ?? 0, retryAfter: response.headers['retry-after'], text };
}

/** These 4xx statuses are not about the message itself, so it is retried in case the receiver is fixed. */
const TRIED_AGAIN = [401, 403, 404, 408, 409, 425, 429];
/** How Telegram, Slack, Discord and PagerDuty say that the destination is wrong, whatever the message. */
const ABOUT_THE_CHANNEL =
  /(chat|thread) not found|(enough|no|administrator) rights|topic_(closed|deleted)|chat_(restricted|write_forbidden)|channel_is_archived|unknown channel|thread is (locked|archived)|invalid routing key/i;

function refused({ status, retryAfter, text }: HookAnswer): DeliveryError {
  const permanent = status >= 400 && status < 500 && !TRIED_AGAIN.includes(status) && !ABOUT_THE_CHANNEL.test(text);
  const what = status >= 300 && status < 400 ? `${status} (a redirect, which is not followed)` : String(status);
  // Telegram and Discord also give the delay in the body, Discord with a fraction.
  const seconds = Number(retryAfter ?? /"retry_after":\s*([\d.]+)/.exec(text)?.[1]);
  const retryAfterMs = Number.isFinite(seconds) ? Math.ceil(Math.min(seconds, 3600) * 1000) : null;
  return new DeliveryError(`the webhook answered ${what}${text ? `: ${text.replace(/\s+/g, ' ')}` : ''}`, {
    permanent,
    retryAfterMs,
  });
}
