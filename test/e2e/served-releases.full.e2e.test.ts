import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ArtifactServer } from '@hoodcloud/testkit/artifact-server';
import { manifestSigner } from '@hoodcloud/testkit/manifest-signer';
import { packFiles } from '@hoodcloud/testkit/release-files';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { manifestFor, writeChain, writeManifest } from './stack/chain-folder.ts';
import { Stack } from './stack/stack.ts';
import { sharedStores } from './stack/stores.ts';
import { BINARY } from './stack/tiny-host.ts';
import { tinyRelease } from './stack/tiny-release.ts';

const [OLD, NEW] = [tinyRelease('v1'), tinyRelease('v2')];
const AT_ONCE = ['--strategy', 'all_at_once'];
const builds = mkdtempSync(join(tmpdir(), 'hoodcloud-builds-'));
let origin: ArtifactServer;
let stack: Stack;

beforeAll(async () => {
  origin = await ArtifactServer.listen();
  stack = await Stack.open(await sharedStores(), { HOODCLOUD_SOURCE_PRIVATE_ORIGINS: origin.origin });
}, 600_000);

afterAll(async () => {
  await stack?.dispose();
  await origin?.close();
  rmSync(builds, { recursive: true });
});

it.concurrent('hoodctl upgrade --file installs a signed archive that the operator built', async () => {
  const signer = manifestSigner();
  writeChain(stack.plane.configDir, 'built', { known: [OLD] });
  const runtime = { runtime: { type: 'process' }, signatures: { policy: 'required', public_keys: [signer.publicKey] } };
  writeFileSync(join(stack.plane.configDir, 'built', 'runtime.yaml'), JSON.stringify(runtime));
  const hosts = await stack.fleet('built', 2, OLD);
  const file = join(builds, 'my build.tar.gz');
  const archive = await packFiles({ [`bin/${BINARY}`]: NEW.content });
  writeFileSync(file, archive);
  writeFileSync(`${file}.minisig`, signer.sign(archive));

  const shown = await stack.plane.hoodctl.does('upgrade', 'built', 'v2', '--file', file, ...AT_ONCE, '--yes');

  expect(shown).toContain('hoodcloud://uploads/');
  for (const host of hosts) {
    expect(readFileSync(host.installPath).equals(NEW.content)).toBe(true);
    expect(host.journal('starts')).toEqual(['v1 runs', 'v2 runs']);
  }
});

it.concurrent('three hosts take one release while its origin sees one download', async () => {
  writeChain(stack.plane.configDir, 'shared', { known: [OLD] });
  const hosts = await stack.fleet('shared', 3, OLD);
  const upgrade = writeManifest(stack.plane.configDir, manifestFor('shared', NEW, origin.publish('v2', NEW.content)));

  const id = await stack.create('shared', upgrade, ...AT_ONCE, '--start');

  expect(await stack.untilStatus(id, 'completed', 'paused', 'failed')).toMatchObject({ succeeded_nodes: 3 });
  for (const host of hosts) expect(host.journal('starts')).toEqual(['v1 runs', 'v2 runs']);
  expect(origin.requestsFor('v2').filter(({ method }) => method === 'GET')).toHaveLength(1);
});
