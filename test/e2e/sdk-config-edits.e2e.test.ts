import { execFile } from 'node:child_process';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { ConfigDocument } from '@hoodcloud/agent/config-edits/formats/config-document';
import { ensureSdkReleases } from '@hoodcloud/testkit/chains/sdk-chain-binaries';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

const run = promisify(execFile);

let home: string;
let forkd: string;
const original = { 'config.toml': '', 'app.toml': '' };

beforeAll(async () => {
  forkd = (await ensureSdkReleases(['v1'])).v1.path;
  home = await mkdtemp(join(tmpdir(), 'hoodcloud-sdk-configs-'));
  await run(forkd, ['init', 'node', '--chain-id', 'edits-1', '--home', home]);
  for (const name of ['config.toml', 'app.toml'] as const)
    original[name] = await readFile(join(home, 'config', name), 'utf8');
}, 900_000);
afterAll(() => rm(home, { recursive: true, force: true }));

const parse = (text: string) => ConfigDocument.parse('config', 'toml', Buffer.from(text));

describe.each<[string, (text: string) => string]>([
  ['as written', (text) => text],
  ['with CRLF', (text) => text.replaceAll('\n', '\r\n')],
  ['with a BOM', (text) => `\ufeff${text}`],
  ['with CRLF and a BOM', (text) => `\ufeff${text.replaceAll('\n', '\r\n')}`],
])('the configs of a Cosmos SDK chain, %s', (_, saved) => {
  it('changes only the named keys of config.toml', async () => {
    const text = original['config.toml'];
    const edited = (await parse(saved(text))).edit([
      { path: ['consensus', 'timeout_commit'], value: '750ms' },
      { path: ['p2p', 'laddr'], value: 'tcp://0.0.0.0:36656' },
      { path: ['rpc', 'cors_allowed_origins'], value: ['*'] },
      { path: ['p2p', 'pex'], value: undefined },
    ]);
    const expected = text
      .replace(/^timeout_commit = .*/m, 'timeout_commit = "750ms"')
      .replace('\nladdr = "tcp://0.0.0.0:26656"', '\nladdr = "tcp://0.0.0.0:36656"')
      .replace('\ncors_allowed_origins = []', '\ncors_allowed_origins = ["*"]')
      .replace('\npex = true', '');
    expect(String(edited.content)).toBe(saved(expected));
  });

  it('sets the halt height in app.toml, and clears it without a trace', async () => {
    const text = original['app.toml'];
    const halting = (await parse(saved(text))).edit([{ path: ['halt-height'], value: 19939000 }]);
    expect(String(halting.content)).toBe(saved(text.replace('\nhalt-height = 0', '\nhalt-height = 19939000')));
    expect(String(halting.edit([{ path: ['halt-height'], value: 0 }]).content)).toBe(saved(text));
  });
});

it('writes a config that the chain reads', async () => {
  const edited = (await parse(original['config.toml'])).edit([
    { path: ['node_key_file'], value: 'config/no "key".json' },
  ]);
  await writeFile(join(home, 'config/config.toml'), edited.content);
  await expect(run(forkd, ['comet', 'show-node-id', '--home', home])).rejects.toThrow('config/no "key".json');
});
