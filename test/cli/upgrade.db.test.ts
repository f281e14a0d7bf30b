import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { GatewayFixture } from '@hoodcloud/controlplane/testing/gateway/gateway-fixture';
import { AGENT_CAPABILITIES } from '@hoodcloud/domain/node/agent-capability';
import { packFiles } from '@hoodcloud/testkit/release-files';
import { checksumOf } from '@hoodcloud/testkit/rows';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { elf, sha256, UpgradeRig } from './upgrade-rig.ts';

const AMD = 'cometbft-linux-amd64';

let rig: UpgradeRig;
beforeAll(async () => {
  rig = await UpgradeRig.open();
});
afterAll(() => rig.dispose());

const upgrade = (chain: string, ...more: string[]) => rig.hoodctl(['upgrade', chain, 'v2.0.0', '--no-watch', ...more]);

/** A chain with a release that has one bare binary. */
async function released(options: Parameters<UpgradeRig['chain']>[0] = {}, digests = true): Promise<string> {
  const chain = await rig.chain(options);
  rig.github.release(`o/${chain}`, { tag: 'v2.0.0', digests, assets: { [AMD]: elf(chain) } });
  return chain;
}

describe('hoodctl upgrade', () => {
  it("finds each platform's file, plans, starts only when told to, and can be repeated", async () => {
    const chain = await rig.chain({ nodes: [{}, { platform: 'linux/arm64' }] });
    const arm = await packFiles({ 'v2/bin/cometbft': elf('two', 'arm64'), 'v2/README': 'hello' });
    const assets = { [AMD]: elf('two'), 'cometbft_Linux_aarch64.tar.gz': arm, 'cometbft-darwin-arm64': 'unused' };
    const sums = Object.entries(assets).map(([name, content]) => `${sha256(content)}  ${name}\n`);
    rig.github.release(`o/${chain}`, {
      tag: 'v2.0.0',
      digests: false,
      assets: { ...assets, 'checksums.txt': sums.join('') },
    });

    const asked = await upgrade(chain);
    expect(asked).toMatchObject({ code: 4, out: expect.stringMatching(/Batch 1 \(canary\).*Not started/s) });
    expect(asked.err).toMatch(/\(100 %\) cometbft-linux-amd64\n {2}✓ The checksum matches checksums.txt/);
    expect((await rig.manifests(chain)).map(({ upgrade }) => upgrade?.artifacts)).toMatchObject([
      {
        'linux/amd64': { checksum: `sha256:${sha256(elf('two'))}` },
        'linux/arm64': { checksum: `sha256:${sha256(arm)}`, member: 'v2/bin/cometbft' },
      },
    ]);
    expect(await rig.rollouts(chain)).toEqual([]);

    const started = await rig.hoodctl(['upgrade', chain, '2.0.0', '--yes', '--no-watch', '--output', 'json']);
    const objects = started.out
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line));
    expect(objects).toMatchObject([
      { type: 'manifest', reused: true },
      { type: 'plan' },
      { type: 'rollout' },
      { exit_code: 0 },
    ]);
    expect(await upgrade(chain, '--yes')).toMatchObject({ code: 0, err: expect.stringContaining('already installs') });
    expect(await rig.rollouts(chain)).toMatchObject([{ strategy: 'canary' }]);
    expect((await rig.hoodctl(['upgrade', chain, 'v3'])).err).toMatch(/\(cometbft v2.0.0\) is active/);
  });

  it('does not start with --yes while a host would refuse, unless failures are allowed', async ({ onTestFinished }) => {
    const chain = await released({ nodes: [] });
    const fleet = GatewayFixture.over(rig.api.database);
    onTestFinished(() => fleet.dispose());
    const { credential } = await fleet.joinedNode({ name: 'moved', chain_profile_id: chain });
    const agent = await fleet.agent((await fleet.gateway()).address, credential, {
      capabilities: [...AGENT_CAPABILITIES],
      platform: { os: 'linux', arch: 'amd64' },
    });
    const refused = async (...flags: string[]) => {
      agent.heard.length = 0;
      const run = upgrade(chain, ...flags);
      const { preflightId } = await Promise.race([
        agent.preflight(),
        run.then(({ out, err }) => expect.unreachable(err + out)),
      ]);
      agent.send({
        case: 'preflightResult',
        value: { preflightId, refusals: [{ code: 'no_link', message: 'no link' }] },
      });
      return run;
    };
    expect(await refused()).toMatchObject({ code: 4 });
    expect(await refused('--yes')).toMatchObject({
      code: 1,
      out: expect.stringMatching(/Not started: .*moved.*plan start/s),
    });
    expect(await rig.rollouts(chain)).toEqual([]);
    expect(await refused('--yes', '--force-continue')).toMatchObject({ code: 0 });
  });

  it('has nothing to do when the nodes run the version', async () => {
    const chain = await rig.chain({ nodes: [{ version: '2.0.0' }] });
    expect(await upgrade(chain, '--yes')).toMatchObject({ code: 0, out: expect.stringContaining('Nothing to do') });
  });

  it('waits for a node that has joined but not reported yet', async () => {
    const chain = await released({ nodes: [{ name: 'new', state: 'provisioning' }] });
    const report = () => rig.api.database.pool.query(`update nodes set state = 'healthy' where name = 'new'`);
    const run = await rig.hoodctl(['upgrade', chain, 'v2.0.0'], undefined, (text) => {
      if (text.startsWith('Waiting for the first report of new')) void report();
    });
    expect(run).toMatchObject({ code: 4, out: expect.stringContaining('Batch 1: new') });
  });

  it('covers every node type, asks for consent, and takes the end of input as no', async () => {
    const chain = await released({ nodes: [{}, { node_type: 'full' }] });
    const argv = ['upgrade', chain, 'latest', '--no-watch'];
    const asked = await rig.hoodctl(argv, []);
    expect(asked).toMatchObject({
      code: 4,
      out: expect.stringMatching(/\(canary\) \[type=full\].*\[type=validator\]/s),
    });
    expect((await rig.hoodctl(argv, ['y'])).code).toBe(0);
    expect(await rig.rollouts(chain)).toMatchObject([{ node_type: '*', target_version: 'v2.0.0', strategy: 'canary' }]);
  });

  it('with --type covers that type, and names the others', async () => {
    const chain = await released({ nodes: [{}, { node_type: 'full' }] });
    const run = await upgrade(chain, '--yes', '--type', 'full');
    expect(run).toMatchObject({ code: 0, err: expect.stringContaining('Nodes of type validator also run') });
    expect(await rig.rollouts(chain)).toMatchObject([{ node_type: 'full', strategy: 'rolling' }]);
  });

  describe('before a fork in the calendar', () => {
    const ARMED = [{ node_type: '*', activation: 'plan', start_at_height: 500 }];
    async function announced(...words: string[]): Promise<string> {
      const chain = await released({ nodes: [{}, { node_type: 'full' }] });
      const run = await rig.hoodctl(['upcoming', 'announce', chain, ...words, '--plan', 'Lambda', '--height', '500']);
      expect(run.code, run.err).toBe(0);
      return chain;
    }

    it('arms every node for it if the version is its release', async () => {
      const chain = await announced('v2.0.0');
      expect((await upgrade(chain, '--yes')).code).toBe(0);
      expect(await rig.rollouts(chain)).toMatchObject(ARMED);
    });

    it("takes the plan's own files if the chain has no other source", async () => {
      const chain = await rig.chain({ binary: { releases: undefined }, nodes: [{}, { node_type: 'full' }] });
      const files = [
        '--artifact',
        'linux/amd64=https://example.org/v2',
        '--checksum',
        `linux/amd64=${checksumOf('b')}`,
      ];
      await rig.hoodctl(['upcoming', 'announce', chain, 'v2.0.0', '--plan', 'Lambda', '--height', '500', ...files]);
      const run = await upgrade(chain, '--yes', '--fork-plan', 'Lambda');
      expect(run.code, run.err).toBe(0);
      expect(await rig.rollouts(chain)).toMatchObject([{ ...ARMED[0], target_binary_url: 'https://example.org/v2' }]);
    });

    it('does not use a manifest from before the fork was known', async () => {
      const chain = await released({ nodes: [{}, { node_type: 'full' }] });
      expect((await upgrade(chain)).code).toBe(4);
      await rig.hoodctl(['upcoming', 'announce', chain, 'v2.0.0', '--plan', 'Lambda', '--height', '500']);
      expect(await upgrade(chain, '--yes')).toMatchObject({
        code: 1,
        err: expect.stringContaining('but not for plan'),
      });
      expect((await upgrade(chain, '--yes', '--replace')).code).toBe(0);
      expect(await rig.rollouts(chain)).toMatchObject(ARMED);
    });

    it('does not take a rollout from before the fork was known for an armed one', async () => {
      const chain = await released();
      expect((await upgrade(chain, '--yes')).code).toBe(0);
      await rig.hoodctl(['upcoming', 'announce', chain, '--plan', 'Lambda', '--height', '500']);
      const run = await upgrade(chain, '--yes', '--fork-plan', 'Lambda');
      expect(run).toMatchObject({ code: 1, err: expect.stringContaining('No node is armed') });
    });

    it('replaces the armed release with a fix, and takes a patch of the running version', async () => {
      const chain = await announced('v2.0.0');
      for (const tag of ['v2.0.1', 'v1.0.1']) rig.github.release(`o/${chain}`, { tag, assets: { [AMD]: elf(tag) } });
      await rig.api.database.db
        .insertInto('chain_heights')
        .values({ chain_profile_id: chain, best_height: 100, grew_at: new Date(), block_interval_ms: 6000 })
        .execute();
      const roll = (...words: string[]) => rig.hoodctl(['upgrade', chain, ...words, '--yes', '--no-watch']);
      for (const words of [['v2.0.0'], ['v1.0.1'], ['v2.0.1', '--fork-plan', 'Lambda']]) {
        const run = await roll(...words);
        expect(run.code, run.out + run.err).toBe(0);
      }
      expect(await rig.rollouts(chain)).toMatchObject([
        { target_version: 'v2.0.1', start_at_height: 500 },
        { target_version: 'v1.0.1', start_at_height: null },
        { target_version: 'v2.0.0', start_at_height: 500 },
      ]);
    });

    it('does not guess if nothing names its release, but asks or takes --fork-plan', async () => {
      const [refused, asked] = [await announced(), await announced()];
      const run = await upgrade(refused, '--yes');
      expect(run).toMatchObject({ code: 1, err: expect.stringContaining('may be the release for plan "Lambda"') });
      expect((await upgrade(refused, '--yes', '--fork-plan', 'Lamda')).err).toContain('It has plan "Lambda" at');
      expect((await upgrade(refused, '--yes', '--fork-plan', 'lambda')).code).toBe(0);
      expect((await rig.hoodctl(['upgrade', asked, 'v2.0.0', '--no-watch'], ['y', 'y'])).code).toBe(0);
      for (const chain of [refused, asked]) expect(await rig.rollouts(chain)).toMatchObject(ARMED);
    });
  });

  it('takes the hash of one download only with consent of its own, and records that', async () => {
    const chain = await released({}, false);
    expect(await upgrade(chain, '--yes')).toMatchObject({ code: 1, err: expect.stringContaining('--accept-checksum') });
    expect(await rig.manifests(chain)).toEqual([]);
    expect((await rig.hoodctl(['upgrade', chain, 'v2.0.0'], ['y', 'n'])).code).toBe(4);
    const { rows } = await rig.api.database.pool.query(`select data from events where data->>'chain_profile_id' = $1`, [
      chain,
    ]);
    expect(JSON.stringify(rows)).toContain(`sha256:${sha256(elf(chain))} of one download was accepted`);
  });

  it.each([
    [
      'a list that disagrees with the file',
      { [AMD]: elf('x'), SHA256SUMS: `${sha256('y')}  ${AMD}` },
      'SHA256SUMS says',
    ],
    ['a cut-off hash', { [AMD]: elf('x'), SHA256SUMS: `${sha256('y').slice(1)}  ${AMD}` }, 'SHA256SUMS, line 1'],
    ['a binary of another platform', { [AMD]: elf('x', 'arm64') }, 'is built for linux/arm64'],
    ['an error page', { [AMD]: 'Not Found' }, 'is not a binary'],
    ['no file for the platform', { 'cometbft-linux-arm64': elf('x', 'arm64') }, 'has no file for linux/amd64'],
    ['two builds', { [AMD]: elf('x'), [`${AMD}-pebble`]: elf('y') }, 'has several files'],
  ])('stores nothing for a release with %s', async (_, assets, message) => {
    const chain = await rig.chain();
    rig.github.release(`o/${chain}`, { tag: 'v2.0.0', assets });
    expect(await upgrade(chain, '--yes', '--accept-checksum')).toMatchObject({
      code: 1,
      err: expect.stringContaining(message),
    });
    expect(await rig.manifests(chain)).toEqual([]);
  });

  it('takes --url, finds the checksum beside it and the layout inside, and writes a file to push', async () => {
    const chain = await rig.chain({ binary: { releases: undefined } });
    expect(await upgrade(chain)).toMatchObject({
      code: 2,
      err: expect.stringContaining('--github OWNER/NAME or --url'),
    });
    const archive = await packFiles({ 'bin/cometbft': '#!/bin/sh\n', 'lib/node.jar': 'classes' });
    const url = rig.github.file('/own/node.tgz', archive);
    rig.github.file('/own/node.tgz.sha256', sha256(archive));
    const out = join(rig.api.configDir, 'draft.txt');
    expect((await upgrade(chain, '--url', url, '--out', out)).code).toBe(0);
    const text = await readFile(out, 'utf8');
    expect(text).toMatch(/matches node.tgz.sha256.*member: bin\/cometbft\nlayout: directory/s);
    expect(await rig.manifests(chain)).toEqual([]);
    await writeFile(out, `\ufeff${text.replaceAll('\n', '\r\n')}`);
    const pushed = await rig.hoodctl(['manifest', 'push', out]);
    expect(pushed).toMatchObject({ code: 0, err: expect.stringContaining('--component cometbft') });
    expect(await rig.manifests(chain)).toMatchObject([{ content_hash: `sha256:${sha256(await readFile(out))}` }]);
  });

  it("checks a --url of a GitHub release against the asset's digest", async () => {
    const chain = await released();
    const run = await upgrade(chain, `--url=${rig.github.origin}/o/${chain}/releases/download/v2.0.0/${AMD}`);
    expect(run).toMatchObject({ code: 4, err: expect.stringContaining("matches GitHub's digest") });
  });

  it('writes a fork, and changes a stored manifest only with --replace', async () => {
    const chain = await released();
    const fork = (height: string, ...more: string[]) =>
      upgrade(chain, '--fork-height', height, '--fork-plan', 'V2 #1', ...more);
    expect((await upgrade(chain, '--fork-height', '500')).code).toBe(2);
    expect((await fork('500')).code).toBe(4);
    expect((await fork('500')).code).toBe(4);
    expect(await fork('600')).toMatchObject({ code: 1, err: expect.stringContaining('--replace') });
    expect((await fork('600', '--replace', '--yes')).code).toBe(0);
    expect(await rig.rollouts(chain)).toMatchObject([{ strategy: 'all_at_once', start_at_height: 600 }]);
    expect(await fork('700', '--yes')).toMatchObject({ code: 1, err: expect.stringContaining('is active') });
  });

  it("prefers a person's manifest, and does not pass over a broken one", async () => {
    const chain = await released();
    const file = `upgrades/${chain}/v2.0.0.yaml`;
    await rig.api.writeConfig(file, 'upgrade_id: v2.0.0\n');
    expect(await upgrade(chain)).toMatchObject({ code: 1, err: expect.stringContaining('cannot be used') });
    const names = { upgrade_id: 'v2.0.0', chain_profile_id: chain, node_type: 'validator', binary_name: 'cometbft' };
    const release = {
      target_version: '2.0.0',
      target_url: 'https://example.org/own',
      target_checksum: checksumOf('b'),
    };
    await rig.api.writeConfig(file, JSON.stringify({ ...names, ...release }));
    expect(await upgrade(chain)).toMatchObject({ code: 4, out: expect.stringContaining('https://example.org/own') });
    expect((await upgrade(chain, '--layout', 'file')).err).toContain('already describes this version');
  });

  it('shows the rules that a request breaks', async () => {
    const run = await upgrade(await released(), '--migration', 'breaking', '--yes');
    expect(run).toMatchObject({ code: 1, out: expect.stringContaining('recovery_plan_missing') });
  });

  it('takes an image for Docker nodes', async () => {
    const chain = await rig.chain({ binary: { artifact_kind: 'image' }, nodes: [{ runtimeType: 'docker' }] });
    expect(await upgrade(chain)).toMatchObject({ code: 2, err: expect.stringContaining('--image') });
    expect((await upgrade(chain, '--image', `127.0.0.1:1/node:v2@${checksumOf('c')}`, '--yes')).code).toBe(0);
    expect(await rig.rollouts(chain)).toMatchObject([{ target_binary_url: `127.0.0.1:1/node@${checksumOf('c')}` }]);
  });

  it('refuses plain http, and masks secrets in what it prints', async () => {
    const { code, err } = await upgrade(
      await rig.chain(),
      '--url',
      'http://me:hunter2@files.example/node?token=hunter2',
    );
    expect({ code, err }).toMatchObject({ code: 1, err: expect.stringContaining('--allow-http') });
    expect(err).not.toContain('hunter2');
  });
});
