import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { create } from '@bufbuild/protobuf';
import { Operation, UpgradePayloadSchema } from '@hoodcloud/contracts/wire/agent-v1';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { credentialsOfCommand, openDownloadCredentials } from './download-credentials.ts';

let directory: string;
beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), 'hoodcloud-credentials-'));
});
afterAll(() => rm(directory, { recursive: true }));

async function open(entries: readonly string[], env: NodeJS.ProcessEnv = { TOKEN: 'SECRET' }) {
  const file = join(directory, 'credentials.yaml');
  await writeFile(file, `\uFEFFdownload_credentials:\r\n${entries.map((entry) => `  - { ${entry} }\r\n`).join('')}`);
  return openDownloadCredentials(file, env);
}

it('gives a command that downloads the credentials for its own URLs, once each and as they are now', async () => {
  const env = { TOKEN: 'old' };
  const names = ['main', 'lists', 'extra', 'other'];
  const find = await open(
    names.map((name) => `url_prefix: "https://${name}.test", token: { env: TOKEN }`),
    env,
  );
  env.TOKEN = 'new';
  const artifact = {
    url: 'https://main.test/node',
    signature: { url: 'https://main.test/sig', checksumsUrl: 'https://lists.test/SUMS' },
    files: [{ url: 'https://extra.test/worker' }, { member: 'lib' }],
  };
  const of = (operation: Operation) =>
    credentialsOfCommand(create(UpgradePayloadSchema, { operation, artifact }), find);
  expect(await of(Operation.STAGE)).toEqual(
    names
      .slice(0, 3)
      .map((name) => ({ urlPrefix: `https://${name}.test`, header: 'authorization', value: 'Bearer new' })),
  );
  expect(await of(Operation.CONFIRM)).toEqual([]);
});

it.each([
  ['url_prefix: "https://a.test", token: SECRET', /credentials.yaml:2:.*token.*must reference a secret/],
  ['url_prefix: "https://ann:SECRET@a.test", token: { env: TOKEN }', /:2:.*url_prefix.*without a user/],
  ['url_prefix: "https://a.test", username: ann', /:2:.*needs either token/],
  ['url_prefix: "https://a.test", header: Host, value: { env: TOKEN }', /:2:.*header.*cannot be used/],
  ['url_prefix: "https://a.test", token: { env: MISSING }', /https:\/\/a.test .*MISSING is not set/],
])('refuses to start with %s', async (entry, problem) => {
  const { message } = await open([entry]).catch((error) => error);
  expect(message).toMatch(problem);
  expect(message).not.toContain('SECRET');
});
