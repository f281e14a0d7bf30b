import { expect } from 'vitest';
import type { ContractCase, ContractScene } from './contract-case.ts';

const CONFIG = Buffer.from('peers = 100\n');

/** Requirements for the fingerprint, by which a swap at a fork trusts the backup that was made before it. */
export const FINGERPRINT_CASES: readonly ContractCase[] = [
  {
    says: 'stays the same when the service crashes and comes back, as it does at a fork',
    holds: async (scene) => {
      const { service, adapter, start, patienceMs } = scene;
      await start();
      const fingerprint = await prepareSwap(scene);
      const before = await fingerprint();
      await service.crash();
      const isBack = { restarts: 1, state: 'running' };
      await expect.poll(() => adapter.status(), { timeout: patienceMs }).toMatchObject(isBack);
      expect(await fingerprint()).toBe(before);
    },
  },
  {
    says: 'changes when a config is edited or created',
    holds: async (scene) => {
      const { service, adapter } = scene;
      const fingerprint = await prepareSwap(scene);
      for (const path of [service.configPath, service.newConfigPath]) {
        const before = await fingerprint();
        await adapter.writeConfig(path, CONFIG);
        expect(await fingerprint()).not.toBe(before);
      }
    },
  },
  {
    says: 'changes when another artifact is installed',
    holds: async (scene) => {
      const fingerprint = await prepareSwap(scene);
      // Twice, because the first install may also use up the place of the acquired artifact.
      for (let installs = 0; installs < 2; installs += 1) {
        const before = await fingerprint();
        await scene.install('runs');
        expect(await fingerprint()).not.toBe(before);
      }
    },
  },
];

/** Acquires an artifact and makes the backup. @returns a function that takes the fingerprint of both */
async function prepareSwap(scene: ContractScene): Promise<() => Promise<string>> {
  const { service, adapter, backUp, acquireOptions } = scene;
  await backUp();
  const handle = await adapter.acquireArtifact(await service.offer('runs'), acquireOptions());
  return async () => {
    const configs = [service.configPath, service.newConfigPath];
    const fingerprint = await adapter.fingerprint?.(handle, configs, service.backupDir);
    if (typeof fingerprint !== 'string') throw new Error('the adapter gives no fingerprint');
    return fingerprint;
  };
}
