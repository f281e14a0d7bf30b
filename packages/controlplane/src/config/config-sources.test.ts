import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { readConfig } from './config.ts';
import { configSummary } from './config-reference.ts';
import { settingsFrom } from './config-sources.ts';

const folder = mkdtempSync(join(tmpdir(), 'hoodcloud-config-'));
afterAll(() => rmSync(folder, { recursive: true }));

function file(name: string, text: string | Buffer): string {
  const path = join(folder, name);
  writeFileSync(path, text);
  return path;
}

const ENOUGH = 'DATABASE_URL: postgres://hood@db/hoodcloud\nHOODCLOUD_CONFIG_DIR: /chains\n';

it('reads settings from a file, and lets the environment override them', () => {
  const path = file('a.yaml', `${ENOUGH}HOODCLOUD_HEARTBEAT_SECONDS: 2\nHOODCLOUD_LOG_LEVEL: warn\n`);
  const config = readConfig(settingsFrom({ HOODCLOUD_CONFIG: path, HOODCLOUD_LOG_LEVEL: 'debug' }));
  expect(config).toMatchObject({ configDir: '/chains', heartbeatIntervalMs: 2000, logLevel: 'debug' });
});

it('accepts a list for a comma-separated setting', () => {
  const path = file('list.yaml', `${ENOUGH}HOODCLOUD_NATS_URL: [nats://a:4222, nats://b:4222]\n`);
  expect(readConfig(settingsFrom({}, path)).nats?.servers).toEqual(['nats://a:4222', 'nats://b:4222']);
});

it('rejects an unknown name, with file and line', () => {
  const path = file('typo.yaml', `${ENOUGH}HOODCLOUD_API_LISTN: 0.0.0.0:80\n`);
  expect(() => settingsFrom({}, path)).toThrow(`${path}:3:1: unknown field "HOODCLOUD_API_LISTN"`);
});

it('rejects a value of the wrong type, with file and line', () => {
  const path = file('kind.yaml', 'HOODCLOUD_CONFIG_DIR: { a: b }\n');
  expect(() => settingsFrom({}, path)).toThrow(/kind\.yaml:1:\d+: .*must be a string, a number/);
});

it('reports a missing file', () => {
  expect(() => settingsFrom({}, join(folder, 'none.yaml'))).toThrow(/configuration file: .*none\.yaml can't be read/);
});

it('reads secrets from files, without the trailing newline', () => {
  const password = file('password', 'p@ss/word:%\n');
  const path = file('secret.yaml', `${ENOUGH}HOODCLOUD_DATABASE_PASSWORD_FILE: ${password}\n`);
  const url = new URL(readConfig(settingsFrom({}, path)).databaseUrl);
  expect([url.username, decodeURIComponent(url.password)]).toEqual(['hood', 'p@ss/word:%']);
});

it('lets a secret of the environment win over the file’s, however each is given', () => {
  const ofFile = file('url', 'postgres://file/db');
  const path = file('both.yaml', `DATABASE_URL_FILE: ${ofFile}\n`);
  expect(settingsFrom({ DATABASE_URL: 'postgres://env/db' }, path).DATABASE_URL).toBe('postgres://env/db');
});

it('refuses a secret that one source gives both ways', () => {
  const env = { DATABASE_URL: 'postgres://a/b', DATABASE_URL_FILE: '/somewhere' };
  expect(() => settingsFrom(env)).toThrow('the environment sets both DATABASE_URL and DATABASE_URL_FILE');
});

it('lists the settings with secrets hidden, and flags unknown variables', () => {
  const settings = { DATABASE_URL: 'postgres://hood:secret@db/x', HOODCLOUD_CONFIG_DIR: '/chains', HOODCLOUD_LGO: '1' };
  expect(configSummary(settings)).toEqual([
    'DATABASE_URL = (secret)',
    'HOODCLOUD_CONFIG_DIR = /chains',
    'HOODCLOUD_LGO is not a control plane setting; check the spelling',
  ]);
});

it('keeps a setting as it was typed, and takes a file of nothing but comments', () => {
  const typed = file('typed.yaml', 'HOODCLOUD_WORKER_BUILD_ID: 1.10\nHOODCLOUD_DATABASE_PASSWORD: 0123\n');
  expect(settingsFrom({}, typed)).toEqual({ HOODCLOUD_WORKER_BUILD_ID: '1.10', HOODCLOUD_DATABASE_PASSWORD: '0123' });
  expect(settingsFrom({}, file('comments.yaml', '# later\n'))).toEqual({});
});

it.each([
  ['a byte order mark', (text: string) => `\uFEFF${text}\r\n`],
  ['UTF-16', (text: string) => Buffer.from(`\uFEFF${text}\r\n`, 'utf16le')],
  ['blank lines at the end', (text: string) => `${text}\n\n  \n`],
])('reads a settings file and a secret with %s', (_, saved) => {
  const path = file('saved.yaml', saved(`HOODCLOUD_DATABASE_PASSWORD_FILE: ${file('saved', saved('pä ss'))}`));
  expect(settingsFrom({}, path)).toEqual({ HOODCLOUD_DATABASE_PASSWORD: 'pä ss' });
});

it('reads payload keys on lines of their own, and refuses an empty file instead of not encrypting', () => {
  const keysIn = (text: string) => settingsFrom({ HOODCLOUD_PAYLOAD_KEYS_FILE: file('keys', text) });
  expect(keysIn('new=\r\nold=\r\n')).toEqual({ HOODCLOUD_PAYLOAD_KEYS: 'new=,old=' });
  expect(() => keysIn('\n')).toThrow('keys is empty');
});
