import { execFileSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { runCli } from '@hoodcloud/cli/app/run-cli';
import { readConfig } from '@hoodcloud/controlplane/config/config';
import { readServerConfig } from '@hoodcloud/controlplane/server/server-config';
import { AutomaticChain } from '@hoodcloud/controlplane/testing/automatic/automatic-chain';
import { binaryOf, SourceLab, sha256Of } from '@hoodcloud/controlplane/testing/sources/source-lab';
import { GpgSigner } from '@hoodcloud/testkit/gpg-signer';
import { packFiles } from '@hoodcloud/testkit/release-files';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { parse } from 'yaml';

const folder = mkdtempSync(join(tmpdir(), 'shipped-trust-'));
const SECRET_KEY = join(folder, 'minisign.key');
const ASSET = 'cometbft-linux-amd64';
const BUILD = binaryOf('project');
const BOTH = ['signed_release', 'governance_plan'];
const HOUR = 3_600_000;

let gpg: GpgSigner;
let project: string;
beforeAll(() => {
  gpg = new GpgSigner();
  project = gpg.key('project');
  execFileSync('minisign', ['-G', '-W', '-s', SECRET_KEY, '-p', join(folder, 'minisign.pub')]);
});
afterAll(() => {
  gpg.close();
  rmSync(folder, { recursive: true });
});

const shipped = (file: string) => parse(readFileSync(resolve(import.meta.dirname, '../../deploy', file), 'utf8'));
const composeSettings = () => ({
  HOODCLOUD_MANUAL_ROLLOUTS: shipped('compose/control-plane.yaml').HOODCLOUD_MANUAL_ROLLOUTS,
});

/** A control plane with these settings, and what its tests do with it. */
function deployment(settingsOf: () => object) {
  let lab: SourceLab;
  let url: string;
  let settings: object;
  beforeAll(async () => {
    const { manualRollouts, manifestKeys } = readConfig({
      DATABASE_URL: 'postgres://127.0.0.1/unused',
      HOODCLOUD_CONFIG_DIR: folder,
      ...settingsOf(),
    });
    settings = { manualRollouts, manifestKeys };
    lab = await SourceLab.create(settings);
    url = await lab.api.app.listen({ port: 0, host: '127.0.0.1' });
    lab.github.file('/keys', gpg.publicKey(project));
  });
  afterEach(() => lab.reset());
  afterAll(() => lab.dispose());

  const hoodctl = async (...argv: string[]) => {
    const run = { out: '', err: '' };
    const code = await runCli(argv, {
      env: { HOODCLOUD_URL: url, HOODCLOUD_API_KEY: lab.api.key },
      out: { write: (text) => (run.out += text) },
      err: { write: (text) => (run.err += text) },
      terminal: null,
      fetch,
      now: () => new Date(),
      interrupted: new AbortController().signal,
    });
    return { code, ...run };
  };

  /** Two validators of a client whose releases are signed by a pinned key. */
  const addChain = async (drafts: string[], policy?: object) => {
    const chain = await AutomaticChain.create(lab.api, { settings, ...(policy && { policy }) });
    await lab.api.database.pool.query(`update nodes set agent_capabilities = '{openpgp}' where chain_profile_id = $1`, [
      chain.id,
    ]);
    const repository = `org/${randomUUID()}`;
    const signature = { format: 'openpgp', file: '{asset}.asc', covers: 'asset', fingerprints: [project] };
    const releases = { github: repository, signature: { ...signature, key_url: `${lab.github.origin}/keys` } };
    const trust = (accepted: string[]) =>
      lab.writeProfile(chain.id, { watch: { releases: {} }, binary: { releases }, trust: { drafts: accepted } });
    await trust(drafts);
    lab.github.release(repository, { tag: 'v1.0.0' });
    const upgrade = async () => (await lab.calendar(chain.id)).at(-1);
    return {
      chain,
      trust,
      upgrade,
      release: async (tag = 'v1.0.1') => {
        lab.github.release(repository, {
          tag,
          assets: { [ASSET]: BUILD, [`${ASSET}.asc`]: gpg.sign(BUILD, [project]) },
        });
        await lab.poll();
        return `${lab.github.origin}/${repository}/releases/download/${tag}/${ASSET}`;
      },
      plan: async (file: object = {}, more: object = {}) => {
        const files = [
          { platform: 'linux/amd64', url: 'https://example.invalid/v2', checksum: sha256Of(BUILD), ...file },
        ];
        const plan = { key: 'plan/v2@900', status: 'scheduled', currentPlan: true, plan: 'v2', height: 900 };
        await chain.announce('governance', { ...plan, version: 'v2.0.0', draft: { files }, ...more });
      },
      run: async (verb: string, ...more: string[]) => hoodctl('upcoming', verb, (await upgrade()).id, ...more),
      /** The rules that a rollout of the manifest would break. */
      violations: async (upgradeId?: string) => {
        const upgrade_id = upgradeId ?? (await upgrade()).manifests[0].upgrade_id;
        const request = { chain_profile_id: chain.id, upgrade_id, strategy: 'all_at_once' };
        return (await lab.api.call('POST', '/rollouts?dry_run=true', request)).body.violations;
      },
    };
  };
  return { addChain, lab: () => lab };
}

const refusal = (message: string) => ({ code: 1, err: expect.stringContaining(message) });

it('every shipped deployment has the setting that these tests use', () => {
  const others = [
    shipped('kubernetes/base/control-plane.yaml').HOODCLOUD_MANUAL_ROLLOUTS,
    shipped('helm/values.yaml').manualRollouts,
  ];
  expect([...others, composeSettings().HOODCLOUD_MANUAL_ROLLOUTS]).toEqual(['deny', 'deny', 'deny']);
});

describe('with the settings of Compose, Kubernetes and Helm', () => {
  const { addChain, lab } = deployment(composeSettings);

  it('adopts a signed release only while the profile accepts that, and names the way out before', async () => {
    const { release, run, trust, violations, upgrade } = await addChain(['governance_plan']);
    await release();
    expect(await run('adopt')).toMatchObject(refusal('add signed_release to trust.drafts'));
    await trust(BOTH);
    expect(await run('adopt')).toMatchObject({ code: 0, out: expect.stringContaining('signed by a pinned key') });
    const [{ upgrade_id }] = (await upgrade()).manifests;
    expect(await violations()).toEqual([]);
    await trust(['governance_plan']);
    expect(await violations(upgrade_id)).toMatchObject([{ code: 'manual_rollouts_denied' }]);
  });

  it('lets policies start a signed release and stage a plan, once the profile accepts them', async () => {
    const patch = await addChain(BOTH, { releases: { cooldown: '1h' } });
    await patch.release();
    await patch.chain.run(2 * HOUR);
    expect(await patch.chain.sentence('v1.0.1')).toContain('Started automatically');
    expect(await patch.chain.statuses()).toEqual(['running']);

    const fork = await addChain([], { forks: {} });
    await fork.plan();
    await fork.chain.run();
    expect(await fork.chain.sentence('v2')).toContain('add governance_plan to trust.drafts');
    await fork.trust(BOTH);
    await fork.chain.run(HOUR);
    expect(await fork.chain.rollouts()).toMatchObject([{ status: 'running', start_at_height: 900 }]);
  });

  it('trusts nothing that an API key announces, accepts or stores', async () => {
    const { chain, release, run, plan, violations, upgrade } = await addChain(BOTH);
    const announce = async (body: object, artifact: object) => {
      const path = `/chains/${chain.id}/announcements/own`;
      expect((await lab().api.call('PUT', path, { ...body, artifacts: { 'linux/amd64': artifact } })).status).toBe(200);
      await lab().poll();
    };
    const own = { url: lab().github.file('/own/build', binaryOf('own')), checksum: sha256Of(binaryOf('own')) };
    const older = { url: await release('v0.9.0'), checksum: sha256Of(BUILD) };
    for (const artifact of [own, older]) {
      await announce({ version: 'v1.0.5' }, artifact);
      expect(await run('adopt', '--accept-changed')).toMatchObject(refusal('announced with an API key'));
    }

    await plan(
      { url: 'https://example.invalid/v2.tar.gz' },
      { problems: [{ code: 'url_malformed', message: '', stops: true }] },
    );
    await announce({ plan: 'v2', version: 'v2.0.0' }, { ...older, files: [{ path: 'libown.so', ...own }] });
    expect((await upgrade()).draft).toMatchObject({ source: 'api', usable: true, verified_by: [] });

    await plan({ url: own.url, checksum: null });
    await lab().api.call('POST', `/upcoming-upgrades/${(await upgrade()).id}/accept-hash`, {});
    expect((await run('adopt', '--accept-changed')).code).toBe(1);

    await plan();
    expect((await run('adopt', '--accept-changed')).code).toBe(0);
    const [{ upgrade_id }] = (await upgrade()).manifests;
    const content = (await run('export', '--accept-changed')).out
      .replace(/upgrade_id: .*/, `upgrade_id: ${upgrade_id}`)
      .replace(sha256Of(BUILD), own.checksum);
    const put = await lab().api.call('PUT', `/chains/${chain.id}/manifests/${upgrade_id}`, { content, replace: true });
    expect(put.body).toMatchObject({ code: 'manual_rollouts_denied' });
    expect(await violations()).toEqual([]);
  });

  it.each([
    ['is only proposed', { status: 'proposed', currentPlan: false }, 'does not name their checksums'],
    [
      'only one of the nodes reports',
      { problems: [{ code: 'plan_unconfirmed', message: '', stops: false }] },
      'a second one',
    ],
    [
      'points to a file that may change',
      { problems: [{ code: 'plan_info_unchecked', message: '', stops: false }] },
      'does not name',
    ],
  ])('refuses a plan that %s', async (_, more, why) => {
    const { plan, run } = await addChain(BOTH);
    await plan({}, more);
    expect(await run('adopt')).toMatchObject(refusal(why));
  });

  it('offers the config directory for any other draft, since no key could check a signature', async () => {
    const { chain, plan, run, violations } = await addChain([]);
    await plan();
    expect(await run('adopt')).toMatchObject(refusal('hoodctl upcoming export'));
    expect(await run('sign', '--yes')).toMatchObject(refusal('HOODCLOUD_MANIFEST_KEYS is not set'));
    const directory = join(lab().api.configDir, 'upgrades', chain.id);
    mkdirSync(directory, { recursive: true });
    const { upgrade_id } = JSON.parse((await run('export', '--out', directory, '--output', 'json')).out);
    expect(await violations(upgrade_id)).toEqual([]);
  });
});

describe('with manifest keys as well', () => {
  const publicKey = () => readFileSync(join(folder, 'minisign.pub'), 'utf8').trim().split('\n')[1];
  const { addChain, lab } = deployment(() => ({ ...composeSettings(), HOODCLOUD_MANIFEST_KEYS: publicKey() }));

  it('signs a draft in one command, after showing it', async () => {
    const { plan, run, violations } = await addChain([]);
    await plan();
    expect(await run('adopt')).toMatchObject(refusal('hoodctl upcoming sign'));
    expect(await run('sign', '--key', SECRET_KEY)).toMatchObject(refusal(`checksum: ${sha256Of(BUILD)}`));
    expect(await run('sign', '--yes', '--key', join(folder, 'absent'))).toMatchObject(refusal('did not sign'));
    const signed = await run('sign', '--yes', '--key', SECRET_KEY, '--migration-type', 'compatible');
    const upgradeId = /Stored upgrades\/.*\/(.*)\.yaml/.exec(signed.err)?.[1];
    expect(signed.err).toContain('migration_type: compatible');
    expect(await violations(upgradeId)).toEqual([]);
  });

  it('takes trust.drafts only from a signed profile, and then lets a policy stage the plan', async () => {
    const { chain, plan, run } = await addChain(BOTH, { forks: {} });
    await plan();
    expect(await run('adopt')).toMatchObject(refusal(`trust.drafts in ${chain.id}/profile.yaml is rejected`));
    execFileSync('minisign', ['-S', '-s', SECRET_KEY, '-m', join(lab().api.configDir, chain.id, 'profile.yaml')]);
    await chain.run();
    expect(await chain.sentence('v2')).toContain('Started automatically');
    expect(await chain.statuses()).toEqual(['running']);
    expect(await chain.stageGoals()).toEqual([expect.any(String), expect.any(String)]);
  });
});

describe('with the defaults of hoodcloud server', () => {
  const { addChain, lab } = deployment(() => readServerConfig({ dataDir: join(folder, 'data') }, {}).settings);

  it("adopts a plan's archive without any change to the profile, and says how to have it read", async () => {
    const { chain, plan, run, violations } = await addChain([]);
    await lab().writeProfile(chain.id, { watch: {} });
    const archive = await packFiles({ 'bin/cometbft': BUILD });
    const unread = [{ code: 'archive_member_missing', message: '', stops: true }];
    await plan({ url: lab().github.file('/v2.tar.gz', archive), checksum: sha256Of(archive) }, { problems: unread });
    expect(await run('adopt')).toMatchObject(refusal('hoodctl upcoming accept-hash'));
    expect(await run('accept-hash')).toMatchObject({ code: 0 });
    expect((await run('adopt')).code).toBe(0);
    expect(await violations()).toEqual([]);
  });
});
