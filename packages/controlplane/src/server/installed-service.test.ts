import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import * as tar from 'tar';
import { afterAll, describe, expect, it } from 'vitest';
import { addressing, type InstalledService, installCommand, installedService, keeping } from './installed-service.ts';
import { readUnit, serverUnit } from './systemd-unit.ts';
import { versionToInstall } from './upgrade/upgrade-server.ts';

const folder = mkdtempSync(join(tmpdir(), 'hoodcloud-service-'));
afterAll(() => rmSync(folder, { recursive: true }));

function installed(
  flags = '--data-dir "/srv/100%%" --advertise old.test --api-listen=[::1]:81',
): InstalledService | null {
  const lines = [`ExecStart=/bin/node /opt/hoodcloud.mjs server ${flags}`, 'Environment=HOME=/root PATH=/opt/bin:/bin'];
  writeFileSync(join(folder, 'unit'), lines.join('\n'));
  return installedService(join(folder, 'unit'));
}

it('reads back any command and variable that was written', async () => {
  const word = fc.string({ unit: fc.constantFrom(...'an=-/ "\'\\$%\n\r\té') });
  const property = fc.property(fc.array(word, { minLength: 1 }), word, (command, PATH) => {
    const written = { command, environment: { PATH } };
    expect(readUnit(serverUnit({ ...written, dataDir: '/data', system: true }))).toEqual(written);
  });
  await fc.assert(property, { seed: 1, numRuns: 500 });
});

it('keeps the flags that are not given again, and the directories where the service finds Temporal', () => {
  expect(keeping(installed(), { flags: { advertise: 'new.test' }, env: { HOME: '/home/me', PATH: '/bin' } })).toEqual({
    flags: { dataDir: '/srv/100%', advertise: 'new.test', apiListen: '[::1]:81' },
    env: { HOME: '/root', PATH: '/bin:/opt/bin' },
  });
});

it('gives the command that installs the same service again', () => {
  const env = { HOME: '/root', HOODCLOUD_TEMPORAL_BIN: '/opt/temporal' };
  expect(installCommand({ script: '', flags: { dataDir: "/srv/it's", logFile: '-' }, env })).toBe(
    "HOODCLOUD_TEMPORAL_BIN=/opt/temporal hoodcloud server install --data-dir '/srv/it'\\''s'",
  );
});

it('applies nothing of the service to another data directory, such as that of a trial restore', () => {
  const trial = { flags: { dataDir: '/srv/trial' }, env: {} };
  expect(addressing(installed(), trial)).toEqual(trial);
  expect(addressing(installed(), { flags: {}, env: {} }).flags.dataDir).toBe('/srv/100%');
});

it.each(['--colour red', '--advertise'])('refuses a unit with %s rather than drop it', (flags) => {
  expect(() => installed(flags)).toThrow(/ExecStart in .*unit has the unknown or incomplete flag --/);
});

describe('the tarball of an upgrade', () => {
  function tarball(fields: object): string {
    const manifest = { name: 'hoodcloud-rollout', version: '10.0.0', os: [process.platform], cpu: [process.arch] };
    for (const path of ['package/dist/package/postgres', 'package']) {
      mkdirSync(join(folder, path), { recursive: true });
      writeFileSync(join(folder, path, 'package.json'), JSON.stringify({ ...manifest, ...fields }));
    }
    tar.createSync({ cwd: folder, file: join(folder, 'new.tgz'), gzip: true }, ['package']);
    return join(folder, 'new.tgz');
  }

  it('gives its version', async () => expect(await versionToInstall(tarball({}))).toBe('10.0.0'));

  it.each([
    ['is not a tarball of hoodcloud-rollout', { name: 'hoodctl' }],
    ['has version 0.1.0', { version: '0.1.0' }],
    ['was packed for aix', { os: ['aix'] }],
  ])('is refused when it %s', (problem, fields) => expect(versionToInstall(tarball(fields))).rejects.toThrow(problem));

  it('is never looked up by name', () => expect(versionToInstall('latest')).rejects.toThrow('ENOENT'));
});
