import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { below, packFiles, type ReleaseFiles } from '@hoodcloud/testkit/release-files';
import { describe, expect, it, onTestFinished } from 'vitest';
import { program, ReleaseHost } from '../../testing/runtime/release-host.ts';
import type { WantedArtifact } from '../contract/runtime-adapter.ts';

const programs = async (version: string): Promise<ReleaseFiles> => ({
  node: await program(version),
  tool: await program(version),
});
const release = async (version: string): Promise<ReleaseFiles> => ({
  ...below('bin', await programs(version)),
  'version.yml': version,
});
const lines = (version: string) => ({ 'bin/node': version, 'bin/tool': version, 'version.yml': version });
const versionName = 'v2.0.0';

async function hostWith(root: string, inLink = ''): Promise<ReleaseHost> {
  const files = { ...below(root, await release('1')), active: { link: join(root, inLink) } };
  const host = await ReleaseHost.make(inLink ? 'sol/active' : 'sol/active/bin/node', below('sol', files));
  onTestFinished(() => host.dispose());
  return host;
}

async function archive(host: ReleaseHost, fields: Partial<WantedArtifact>): Promise<WantedArtifact> {
  return host.offer(await packFiles(below('top', await release('2'))), { member: 'top/bin/node', ...fields });
}

describe('several binaries in a directory for each version', { timeout: 120_000 }, () => {
  const [OLD, NEW] = ['releases/1.0.0/solana-release', 'releases/2.0.0/solana-release'];

  it.each<[string, string, string, Partial<WantedArtifact>]>([
    [OLD, NEW, '', { versionName }],
    [OLD, NEW, '', { layout: 'directory', release: { name: '2.0.0', anyWithContent: false } }],
    ['releases/v1.0.0', 'releases/v2.0.0', '', { versionName }],
    ['1.0.0', '2.0.0', 'bin/node', { versionName }],
  ])('%s is followed by %s, and a rollback returns to it (%s %j)', async (from, to, inLink, fields) => {
    const host = await hostWith(from, inLink);
    const offered = await archive(host, fields);
    expect((await host.notes(offered)).join()).toContain(`installed in ${host.root}/sol/${to},`);
    const upgraded = await host.upgrade(offered);
    const both = { ...below(from, lines('1')), ...below(to, lines('2')) };
    expect(await host.read('sol')).toEqual({ ...both, active: `-> ${join(to, inLink)}` });
    await host.rollBack(upgraded);
    expect(await host.read('sol')).toEqual({ ...both, active: `-> ${join(from, inLink)}` });
    expect(await host.installed()).toBe(upgraded.before);
  });

  it('a failed upgrade leaves no directory of the new version', async () => {
    const host = await hostWith(OLD);
    const before = await host.read('sol');
    await host.undo(await host.upgrade(await archive(host, { versionName })));
    expect(await host.read('sol')).toEqual(before);
    expect(await readdir(join(host.root, 'sol/releases'))).toEqual(['1.0.0']);
  });

  it.each([
    ['a binary alone', null, '1'],
    ['an archive of binaries', 'node', '2'],
  ])('%s gets copies of the other files', async (_, member, tool) => {
    const host = await hostWith(OLD);
    const content = member ? await packFiles(await programs('2')) : await program('2');
    const upgraded = await host.upgrade(host.offer(content, { member, versionName }));
    expect(await host.read(`sol/${NEW}`)).toEqual({ ...lines('1'), 'bin/node': '2', 'bin/tool': tool });
    await host.rollBack(upgraded);
    expect(await host.read('sol')).toMatchObject({ ...below(OLD, lines('1')), active: `-> ${OLD}` });
  });

  it('link: follow still installs in place, and such an upgrade is rolled back in place', async () => {
    const host = await hostWith(OLD);
    const before = await host.read('sol');
    const upgraded = await host.upgrade(await archive(host, { layout: 'file' }));
    expect(await host.read('sol')).toEqual({ ...before, [`${OLD}/bin/node`]: '2' });
    await host.upgrade({ ...host.previous(upgraded), versionName: 'v1.0.0' });
    expect(await host.read('sol')).toEqual(before);
  });
});
