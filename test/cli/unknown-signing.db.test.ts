import { afterAll, beforeAll, expect, it } from 'vitest';
import { elf, UpgradeRig } from './upgrade-rig.ts';

let rig: UpgradeRig;
beforeAll(async () => {
  rig = await UpgradeRig.open();
});
afterAll(() => rig.dispose());

const signing = (status: string, standing: string | null, cause: string | null = null) =>
  JSON.stringify({ unit: 'epoch', turns: '', keys: null, signedAs: null, status, standing, cause });

it('names the validators whose signing cannot be read, asks a person, and lets a script go ahead', async () => {
  const nodes = [
    { name: 'keyless', signing: signing('unknown', null, 'its keys are unknown') },
    { name: 'silent' },
    { name: 'signer', signing: signing('signing', 'active') },
    { name: 'waiting', signing: signing('inactive', 'inactive') },
    { name: 'rpc', node_type: 'full' },
    { name: 'skipped', last_heartbeat_at: new Date(0) },
  ] as const;
  const chain = await rig.chain({ nodes });
  rig.github.release(`o/${chain}`, { tag: 'v1.0.1', assets: { 'cometbft-linux-amd64': elf('v1.0.1') } });
  const upgrade = ['upgrade', chain, 'v1.0.1', '--no-watch', '--offline', 'skip'];
  const { out, err } = await rig.hoodctl(upgrade, ['n']);
  expect(out, err).toContain('Signing cannot be read on keyless, silent,');
  expect(out).toContain('On keyless, its keys are unknown.');
  expect(err).toContain('without a signing check on keyless, silent? [y/N]');
  expect(await rig.rollouts(chain)).toEqual([]);
  expect((await rig.hoodctl([...upgrade, '--yes'])).code).toBe(0);
});
