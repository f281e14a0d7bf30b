import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { inspect } from 'node:util';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { credentialsFor } from './registry-credentials.ts';

let directory: string;
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'hoodcloud-helper-'));
  vi.stubEnv('PATH', `${directory}:${process.env.PATH}`);
});
afterEach(async () => {
  vi.unstubAllEnvs();
  await rm(directory, { recursive: true });
});

async function ask(answer: string, config = '{"credsStore":"test"}') {
  await writeFile(join(directory, 'docker-credential-test'), `#!/bin/sh\necho '${answer}'\n`, { mode: 0o755 });
  await writeFile(join(directory, 'config.json'), config);
  return credentialsFor('registry.test', join(directory, 'config.json')).catch((error) => error);
}

it("reads a helper's answer, also with a BOM in config.json", async () => {
  expect(await ask('{"Username":"ann","Secret":"SECRET"}', '\uFEFF{"credsStore":"test"}')).toEqual({
    username: 'ann',
    password: 'SECRET',
    serveraddress: 'registry.test',
  });
});

it.each(['SECRET', '', 'null', '[]', '{"Secret":"SECRET"', '{"Username":"ann"}', '{"Username":1,"Secret":"SECRET"}'])(
  'names the helper, and not its output, when it answers %j',
  async (answer) => {
    const error = await ask(answer);
    expect(error).toMatchObject({
      code: 'registry_credentials',
      message: expect.stringMatching(/^docker-credential-test .*registry.test.* Username and Secret/),
    });
    expect(inspect(error)).not.toContain('SECRET');
  },
);

it.each(['null', 'SECRET'])('names a config.json that is %s', async (config) => {
  const error = await ask('', config);
  expect(error).toMatchObject({ code: 'registry_credentials', message: expect.stringContaining('config.json') });
  expect(inspect(error)).not.toContain('SECRET');
});
