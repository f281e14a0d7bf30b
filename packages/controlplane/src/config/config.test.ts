import { manifestSigner } from '@hoodcloud/testkit/manifest-signer';
import { expect, it } from 'vitest';
import { ConfigError, readConfig, readDevConfig } from './config.ts';
import { configWarnings } from './config-reference.ts';

const ENOUGH = { DATABASE_URL: 'postgres://db/hoodcloud', HOODCLOUD_CONFIG_DIR: '/etc/hoodcloud/chains' };

it('needs only a database and a config directory', () => {
  expect(readConfig(ENOUGH)).toMatchObject({
    databaseUrl: 'postgres://db/hoodcloud',
    configDir: '/etc/hoodcloud/chains',
    engine: { address: '127.0.0.1:7233', namespace: 'default', taskQueue: 'hoodcloud' },
    gatewayTls: null,
    heartbeatIntervalMs: 5_000,
  });
});

it('names every variable that is missing, with what it is for', () => {
  const read = () => readConfig({ DATABASE_URL: '' });
  expect(read).toThrow(ConfigError);
  expect(read).toThrow(/DATABASE_URL is not set \(the Postgres/);
  expect(read).toThrow(/HOODCLOUD_CONFIG_DIR is not set/);
});

it.each([
  ['DATABASE_URL', 'mysql://db', /must begin with postgres:\/\//],
  ['HOODCLOUD_API_LISTEN', '8080', /must be host:port/],
  ['HOODCLOUD_LOG_LEVEL', 'loud', /HOODCLOUD_LOG_LEVEL is wrong/],
  ['HOODCLOUD_PAYLOAD_KEYS', 'c2hvcnQ=', /must be 32 bytes in base64/],
  ['HOODCLOUD_NATS_URL', 'localhost:4222', /HOODCLOUD_NATS_URL is wrong: it must be nats:/],
  ['HOODCLOUD_NATS_STREAM', 'a b', /HOODCLOUD_NATS_STREAM is wrong: it must be a stream name/],
  ['HOODCLOUD_MANIFEST_KEYS', 'RWnonsense', /HOODCLOUD_MANIFEST_KEYS is wrong: it must be minisign public keys/],
  ['HOODCLOUD_HEARTBEAT_SECONDS', '30', /HOODCLOUD_HEARTBEAT_SECONDS is wrong/],
  ['HOODCLOUD_KEEP_HEARTBEATS_HOURS', '0', /HEARTBEATS_HOURS is wrong: it must be 1 or more/],
  ['HOODCLOUD_KEEP_ROLLOUT_DETAILS_DAYS', 'long', /DETAILS_DAYS is wrong: it must be a number of days/],
  ['HOODCLOUD_MAINTENANCE_CLEANUP_MINUTES', '-1', /HOODCLOUD_MAINTENANCE_CLEANUP_MINUTES is wrong/],
])('refuses %s=%s by name', (name, value, message) => {
  expect(() => readConfig({ ...ENOUGH, [name]: value })).toThrow(message);
});

it('refuses a TLS key without its certificate', () => {
  expect(() => readConfig({ ...ENOUGH, HOODCLOUD_GATEWAY_TLS_KEY: '/key.pem' })).toThrow(/belong together/);
});

it('refuses to run in plain text when client certificates are required', () => {
  const env = { ...ENOUGH, HOODCLOUD_GATEWAY_TLS_CLIENT_CA: '/ca.pem' };
  expect(() => readConfig(env)).toThrow(/HOODCLOUD_GATEWAY_TLS_CLIENT_CA needs TLS/);
});

it('warns when manual rollouts can bypass the manifest keys', () => {
  const signed = { ...ENOUGH, HOODCLOUD_MANIFEST_KEYS: manifestSigner().publicKey };
  expect(configWarnings(readConfig(signed))).toEqual([expect.stringContaining('HOODCLOUD_MANUAL_ROLLOUTS=deny')]);
  expect(configWarnings(readConfig({ ...signed, HOODCLOUD_MANUAL_ROLLOUTS: 'deny' }))).toEqual([]);
  expect(configWarnings(readConfig(ENOUGH))).toEqual([]);
});

it('rejects an audit retention shorter than that of other events', () => {
  const keep = { HOODCLOUD_KEEP_EVENTS_DAYS: '400', HOODCLOUD_KEEP_AUDIT_DAYS: '399' };
  expect(() => readConfig({ ...ENOUGH, ...keep })).toThrow(/HOODCLOUD_KEEP_AUDIT_DAYS=399 is less than/);
  expect(readConfig({ ...ENOUGH, ...keep, HOODCLOUD_KEEP_AUDIT_DAYS: '400' }).keep).toMatchObject({ auditDays: 400 });
});

it('rejects an invalid port, naming the variable', () => {
  expect(() => readDevConfig({ HOODCLOUD_API_PORT: '99999' })).toThrow(/HOODCLOUD_API_PORT/);
  expect(readDevConfig({}).apiPort).toBe(8080);
});

it('requires TLS for agents on other hosts in development', () => {
  expect(readDevConfig({ HOODCLOUD_GATEWAY_PORT: '9191' }).gatewayListen).toBe('127.0.0.1:9191');
  const outside = { HOODCLOUD_GATEWAY_LISTEN: '0.0.0.0:9090' };
  expect(() => readDevConfig(outside)).toThrow(/HOODCLOUD_GATEWAY_TLS_KEY/);
  expect(readDevConfig({ ...outside, HOODCLOUD_GATEWAY_TLS_KEY: 'key.pem' }).gatewayListen).toBe('0.0.0.0:9090');
});
