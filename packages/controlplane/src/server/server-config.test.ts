import { chmodSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { tryLock } from '../embedded/data-directory.ts';
import { defaultRouteInterfaces } from './host-names.ts';
import { logInLocally } from './local-login.ts';
import { makeDataDirectory } from './private-directory.ts';
import { readServerConfig } from './server-config.ts';
import { unitFor } from './service.ts';

let dataDir: string;
beforeEach(() => {
  dataDir = mkdtempSync(join(tmpdir(), 'hoodcloud-server-'));
});
afterEach(() => rmSync(dataDir, { recursive: true }));

describe('the configuration', () => {
  it('exposes only the gateway by default', () => {
    expect(readServerConfig({ dataDir }, {})).toMatchObject({
      apiListen: '127.0.0.1:8080',
      gatewayListen: '0.0.0.0:9090',
      databaseUrl: null,
      temporalUiPort: null,
    });
  });

  it('takes flags over the environment over settings.yaml', () => {
    const file = ['API_LISTEN: a:1', 'GATEWAY_LISTEN: a:2', 'LOG_LEVEL: warn'].map((line) => `HOODCLOUD_${line}\r\n`);
    writeFileSync(join(dataDir, 'settings.yaml'), `\uFEFF${file.join('')}`);
    const env = { HOODCLOUD_API_LISTEN: 'b:1', HOODCLOUD_GATEWAY_LISTEN: 'b:2' };
    expect(readServerConfig({ dataDir, apiListen: 'c:1' }, env).settings).toMatchObject({
      HOODCLOUD_API_LISTEN: 'c:1',
      HOODCLOUD_GATEWAY_LISTEN: 'b:2',
      HOODCLOUD_LOG_LEVEL: 'warn',
    });
  });

  it.each([
    [{ advertise: 'https://example.org' }, {}, '--advertise'],
    [{ advertise: 'example.org:9090' }, {}, '--advertise'],
    [{ advertise: '0.0.0.0' }, {}, '--advertise'],
    [{ advertise: '10.0.0.256' }, {}, '--advertise'],
    [{ gatewayListen: '9090' }, {}, '--gateway-listen'],
    [{ apiListen: 'localhost:80800' }, {}, '--api-listen'],
    [{}, { DATABASE_URL: 'postgres://127.0.0.1/shop' }, 'DATABASE_URL is set in the environment'],
    [{}, { HOODCLOUD_LOG_LEVEL: 'loud' }, 'HOODCLOUD_LOG_LEVEL'],
  ])('refuses %o %o', (flags, env, message) => {
    expect(() => readServerConfig({ dataDir, ...flags }, env)).toThrow(message);
  });

  it('prefers the default route with the lowest metric', () => {
    const route = (name, destination, metric, mask) => [name, destination, 0, 3, 0, 0, metric, mask].join('\t');
    const none = '00000000';
    const table = [
      route('docker0', '000011AC', 0, '0000FFFF'),
      route('wlan0', none, 600, none),
      route('eth0', none, 9, none),
    ];
    expect(defaultRouteInterfaces(['Iface\tDestination', ...table, ''].join('\n'))).toEqual(['eth0', 'wlan0']);
  });
});

it('closes the stores to other users, but not a directory that existed', () => {
  chmodSync(dataDir, 0o1777);
  for (const path of [dataDir, join(dataDir, 'new')]) makeDataDirectory(path);
  const readable = (name: string) => (statSync(join(dataDir, name)).mode & 0o044) !== 0;
  expect(['postgres', 'temporal', 'new'].filter(readable)).toEqual([]);
  expect(statSync(dataDir).mode & 0o7777).toBe(0o1777);
});

describe('the systemd unit', () => {
  const unit = (flags, env) => unitFor(readServerConfig({ dataDir, ...flags }, env), flags, env);

  it('passes flags and paths on as text', () => {
    const text = unit({ configDir: '/srv/a "b" 5% $HOME\nUser=x', advertise: '[2001:DB8::1]' }, { PATH: '/a b' });
    expect(text).toContain('--config-dir "/srv/a \\"b\\" 5%% $$HOME\\nUser=x" --advertise 2001:db8::1 --log-file -\n');
    expect(text).toContain('\nEnvironment="PATH=/a b"\n');
  });

  it('is refused when settings exist only in the shell', () => {
    expect(() => unit({}, { HOODCLOUD_MANUAL_ROLLOUTS: 'deny', AWS_REGION: 'eu-west-1' })).toThrow(
      'Move HOODCLOUD_MANUAL_ROLLOUTS to',
    );
  });
});

describe('the login of hoodctl', () => {
  const file = () => join(dataDir, 'hoodcloud/hoodctl.json');
  const logIn = (from: string, api_key: string) =>
    logInLocally(from, { url: 'http://127.0.0.1:8080', api_key }, { XDG_CONFIG_HOME: dataDir });
  const storedKey = () => JSON.parse(readFileSync(file(), 'utf8')).api_key;

  it.runIf(process.platform === 'linux')('passes to another server only when the first has stopped', async () => {
    const unlock = await tryLock(dataDir);
    expect([await logIn(dataDir, 'first'), await logIn('/other', 'second'), storedKey()]).toEqual([
      true,
      false,
      'first',
    ]);
    await unlock?.();
    expect([await logIn('/other', 'second'), storedKey()]).toEqual([true, 'second']);
  });

  it('is left alone when a person made it', async () => {
    await logIn(dataDir, 'first');
    writeFileSync(file(), JSON.stringify({ url: 'https://production.example.org', api_key: 'mine' }));
    expect([await logIn(dataDir, 'first'), storedKey()]).toEqual([false, 'mine']);
  });
});
