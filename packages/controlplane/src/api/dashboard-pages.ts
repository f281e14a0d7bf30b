import { randomBytes } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import fastifyStatic from '@fastify/static';
import type { DashboardSignIn } from '@hoodcloud/contracts/http/dashboard-paths';
import { DASHBOARD_PATHS } from '@hoodcloud/contracts/http/dashboard-paths';
import type { FastifyInstance, FastifyReply } from 'fastify';

/** Placeholder in the built page for the nonce of each response. */
const NONCE_PLACEHOLDER = '__STYLE_NONCE__';

/** Placeholder in the built page for the sign-in settings. */
const OIDC_PLACEHOLDER = '__OIDC__';

/** Returns the OpenID Connect sign-in settings, or null while only API keys can be used. */
export type SignInSource = () => Promise<DashboardSignIn | null>;

const NOT_BUILT = `<!doctype html>
<html lang="en"><head><meta charset="utf-8"><title>The dashboard is not built</title></head>
<body><h1>The dashboard is not built</h1>
<p>The control plane is running, but the dashboard files were not found. In the source tree, run <code>npm run build:dashboard</code>,
then restart the api role. If you built them elsewhere, set <code>HOODCLOUD_DASHBOARD_DIR</code> to their directory.</p>
<p>The API is at <a href="/openapi.json">/api/v1</a>, and <code>hoodctl</code> can do everything that the dashboard can.</p></body></html>
`;

/**
 * Serves the dashboard from `folder`: the page on each dashboard path, and its immutable, hashed assets. If the
 * dashboard has not been built, these paths return 503 with instructions.
 */
export async function dashboardPages(
  app: FastifyInstance,
  folder: string,
  signIn: SignInSource = async () => null,
): Promise<void> {
  const file = join(folder, 'index.html');
  const page = existsSync(file) ? readFileSync(file, 'utf8') : null;
  for (const path of Object.values(DASHBOARD_PATHS)) {
    app.get(path, { schema: { hide: true } }, async (_request, reply) => sendPage(reply, page, await signIn()));
  }
  if (page === null) return;
  await app.register(fastifyStatic, {
    root: join(folder, 'assets'),
    prefix: '/assets/',
    decorateReply: false,
    index: false,
    immutable: true,
    maxAge: '365d',
    preCompressed: true,
    schemaHide: true,
    setHeaders: (reply) => void reply.header('x-content-type-options', 'nosniff'),
  });
}

async function sendPage(
  reply: FastifyReply,
  page: string | null,
  signIn: DashboardSignIn | null,
): Promise<FastifyReply> {
  const nonce = randomBytes(16).toString('base64');
  return reply
    .code(page === null ? 503 : 200)
    .headers({
      'content-security-policy': policy(nonce, signIn),
      'x-content-type-options': 'nosniff',
      'referrer-policy': 'no-referrer',
      'cross-origin-opener-policy': 'same-origin',
      'permissions-policy': 'camera=(), geolocation=(), microphone=()',
      'cache-control': 'no-cache',
    })
    .type('text/html; charset=utf-8')
    .send(
      (page ?? NOT_BUILT)
        .replace(NONCE_PLACEHOLDER, nonce)
        .replace(OIDC_PLACEHOLDER, () => (signIn === null ? '' : asAttribute(JSON.stringify(signIn)))),
    );
}

function asAttribute(text: string): string {
  return text.replaceAll('&', '&amp;').replaceAll('"', '&quot;').replaceAll('<', '&lt;');
}

/** Allows only our own scripts, no cross-origin requests except to the provider's token endpoint, and no framing. */
function policy(nonce: string, signIn: DashboardSignIn | null): string {
  const provider = signIn === null ? '' : ` ${new URL(signIn.tokenEndpoint).origin}`;
  return [
    "default-src 'none'",
    "script-src 'self'",
    `style-src 'self' 'nonce-${nonce}'`,
    "img-src 'self' data:",
    "font-src 'self'",
    `connect-src 'self'${provider}`,
    "base-uri 'none'",
    "form-action 'none'",
    "frame-ancestors 'none'",
  ].join('; ');
}
