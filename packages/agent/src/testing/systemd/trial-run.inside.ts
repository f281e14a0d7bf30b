import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmod, copyFile, mkdir, mkdtemp, readFile, symlink, writeFile } from 'node:fs/promises';
import { type AddressInfo, createServer } from 'node:net';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { CHECKOUT } from '@hoodcloud/testkit/host-lab/vitest-inside';
import { expect, it } from 'vitest';

const run = promisify(execFile);
const NOBODY = 65534;
const KEY = '{"priv_key":{"value":"not a real one"}}';
const FILES = {
  'config/config.toml': 'priv_validator_key_file = "config/mine.json"\n',
  'config/genesis.json': `{"padding":"${' '.repeat(2_000_000)}"}`,
  'config/priv_validator_key.json': KEY,
  'config/mine.json': KEY,
  'config/engine': `${'ab'.repeat(32)}\n`,
  'data/priv_validator_state.json': '{}',
  'keyring-test/key.info': 'text',
  '../elsewhere/notes.toml': 'text',
};
const unit = await readFile(join(CHECKOUT, 'deploy/systemd/hoodcloud-agent.service'), 'utf8');
const AGENT_UNIT = unit.match(/^(CapabilityBoundingSet|Restrict\w+|SystemCall\w+|LockPersonality)=.*$/gm) ?? [];

it.each([
  ['root', [], NOBODY, '/var/tmp', 'agent'],
  ['root, for a node that runs as root below /usr', [], 0, '/usr/local', 'agent'],
  ['root in the shipped unit', AGENT_UNIT, NOBODY, '/var/tmp', 'systemd'],
  ['the node’s user', ['User=nobody'], NOBODY, '/var/tmp', 'user'],
])(
  'an agent that is %s tries a binary with configs, and without keys or network',
  { timeout: 500_000 },
  async (_, settings, uid, parent, isolation) => {
    const top = await mkdtemp(join(parent, 'trial-'));
    const home = join(top, 'node');
    await chmod(top, 0o755);
    for (const [name, text] of Object.entries({ ...FILES, 'bin/noded': '' })) {
      await mkdir(dirname(join(home, name)), { recursive: true });
      await writeFile(join(home, name), text);
    }
    await copyFile('/bin/bash', join(home, 'bin/noded'));
    await chmod(join(home, 'bin/noded'), 0o755);
    await symlink('../../elsewhere/notes.toml', join(home, 'config/link.toml'));
    await run('chown', ['-R', `${uid}:${uid}`, top]);
    const server = createServer((socket) => socket.destroy()).listen(0, '127.0.0.1');
    await once(server, 'listening');

    const running = spawn('sleep', ['600'], { uid, gid: uid });

    const secrets = [...Object.keys(FILES).slice(2, parent === '/usr/local' ? -1 : undefined)];
    const hidden = [
      `for f in ${secrets.join(' ')}; do cat ${home}/$f && exit 0; done; exit 1`,
      `echo > /dev/tcp/127.0.0.1/${(server.address() as AddressInfo).port}`,
      `test -e /proc/${running.pid}/root/etc -o -e /run/systemd`,
    ];
    // Each of these works outside the trial run.
    for (const line of hidden) await run('bash', ['-c', line], { uid, gid: uid });
    const lines = [
      `cd ${home}/config && grep -q mine config.toml && grep -q padding genesis.json && echo > config.toml && touch ../new`,
      ...hidden,
      `cat ${home}/config/link.toml`,
      'touch /usr/new || touch /usr/local/new',
      'kill -SEGV $$',
      'sleep 4244 & wait',
    ];
    const driver = [process.execPath, '--import', 'tsx', join(import.meta.dirname, 'try-lines.ts'), home, `${uid}`];
    const how = [
      '--quiet',
      '--wait',
      '--pipe',
      '--collect',
      `--working-directory=${CHECKOUT}`,
      '--setenv=TSX_DISABLE_CACHE=1',
    ];
    const escaped = lines.map((line) => Buffer.from(line).toString('base64'));
    const { stdout } = await run('systemd-run', [
      ...how,
      ...settings.flatMap((one) => ['-p', one]),
      ...driver,
      ...escaped,
    ]);
    server.close();
    running.kill();

    const refused = expect.stringContaining('exited with status 1');
    const ends = [expect.stringContaining('killed by SIGSEGV'), expect.stringContaining('did not exit within')];
    expect(JSON.parse(stdout)).toEqual({ isolation, errors: [null, ...Array(5).fill(refused), ...ends] });
    expect(await readFile(join(home, 'config/config.toml'), 'utf8')).toBe(FILES['config/config.toml']);
    await expect
      .poll(async () => (await run('ps', ['-eo', 'args'])).stdout, { timeout: 30_000 })
      .not.toContain('sleep 4244');
  },
);
