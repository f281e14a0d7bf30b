import * as fc from 'fast-check';
import pg from 'pg';
import { afterAll, expect, it } from 'vitest';
import { TestAuthority } from '../testing/gateway/certificates.ts';
import { type Config, readConfig } from './config.ts';
import { configSummary } from './config-reference.ts';

const read = (env: NodeJS.ProcessEnv): Config =>
  readConfig({ DATABASE_URL: 'postgres://db/name', HOODCLOUD_CONFIG_DIR: '/chains', ...env });

const authority = new TestAuthority();
authority.issue('client');
afterAll(() => authority.dispose());
const certificate = { TEMPORAL_TLS_CLIENT_CERT_PATH: authority.path('client.pem') };

it.each([
  [{ DATABASE_URL: 'postgres://me:hunter2@a:5432,b:5432/name' }, /DATABASE_URL is wrong: it must name one host/],
  [{ DATABASE_URL: 'postgres://a,b/name' }, /must name one host/],
  [{ DATABASE_URL: 'postgres:///name?host=a,b' }, /must name one host/],
  [{ DATABASE_URL: 'postgres://me:hunter2#x@db/name' }, /DATABASE_URL is wrong.*percent-encode/],
  [{ HOODCLOUD_DATABASE_DIRECT_URL: 'postgres://db:port/name' }, /HOODCLOUD_DATABASE_DIRECT_URL is wrong/],
  [{ HOODCLOUD_NATS_URL: 'tls://nats', HOODCLOUD_NATS_CERT: '/c' }, /HOODCLOUD_NATS_KEY belong together/],
  [{ TEMPORAL_TLS: 'maybe' }, /TEMPORAL_TLS is wrong: it must be true or false/],
  [{ TEMPORAL_TLS: 'false', TEMPORAL_TLS_SERVER_NAME: 'a' }, /contradicts TEMPORAL_TLS_SERVER_NAME/],
  [{ TEMPORAL_API_KEY: 'Bearer hunter2' }, /TEMPORAL_API_KEY is wrong/],
  [certificate, /belong together/],
  [{ ...certificate, TEMPORAL_TLS_CLIENT_KEY_PATH: authority.path('ca.key') }, /is not the key of the certificate/],
  [{ TEMPORAL_TLS_SERVER_CA_CERT_PATH: authority.path('none') }, /CA_CERT_PATH: .*none can't be read/],
  [{ TEMPORAL_TLS_SERVER_CA_CERT_PATH: authority.path('ca.key') }, /can't be read as a certificate/],
])('refuses wrong connection settings by name, without their secrets: %#', (env, message) => {
  expect(() => read(env)).toThrow(message);
  expect(() => read(env)).not.toThrow(/hunter2/);
});

it('any password reaches the driver unchanged, with every form of URL', async () => {
  const urls = [
    'postgres://me:old,er@db:6432/name?sslmode=require',
    'postgresql://me@[::1]/name?password=old',
    'postgres://me@/name?host=/run/postgresql',
    'postgres:///name?host=/run/postgresql',
  ];
  const password = fc.string({ unit: 'grapheme', minLength: 1 });
  await fc.assert(
    fc.property(fc.constantFrom(...urls), password, (url, HOODCLOUD_DATABASE_PASSWORD) => {
      const config = read({ DATABASE_URL: url, HOODCLOUD_DATABASE_DIRECT_URL: url, HOODCLOUD_DATABASE_PASSWORD });
      expect(config.databaseDirectUrl).toBe(config.databaseUrl);
      expect(new pg.Client(config.databaseUrl)).toMatchObject({
        password: HOODCLOUD_DATABASE_PASSWORD,
        database: 'name',
      });
    }),
    { seed: 1, numRuns: 50 },
  );
});

it('an API key turns on TLS for Temporal unless that is refused, and is never printed', () => {
  expect(read({}).engine.tls).toBeUndefined();
  expect(read({ TEMPORAL_TLS: 'true' }).engine.tls).toEqual({});
  expect(read({ TEMPORAL_API_KEY: 'key' }).engine).toMatchObject({ tls: {}, apiKey: 'key' });
  expect(read({ TEMPORAL_API_KEY: 'key', TEMPORAL_TLS: 'false' }).engine.tls).toBeUndefined();
  expect(configSummary({ TEMPORAL_API_KEY: 'key' })).toEqual(['TEMPORAL_API_KEY = (secret)']);
});
