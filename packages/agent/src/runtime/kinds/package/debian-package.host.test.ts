import { fileURLToPath } from 'node:url';
import { createLab, hostsAvailable } from '@hoodcloud/testkit/host-lab/host-lab';
import { CHECKOUT_BINDS, vitestInside } from '@hoodcloud/testkit/host-lab/vitest-inside';
import { expect, it, onTestFinished } from 'vitest';

const INSIDE = fileURLToPath(new URL('../../../testing/runtime/debian-package.inside.ts', import.meta.url));

it.skipIf(!hostsAvailable())(
  "packages keep the operator's files and hold dpkg's lock",
  { timeout: 600_000 },
  async () => {
    const lab = await createLab();
    onTestFinished(() => lab.clean());
    const tests = await vitestInside(await lab.up('packages', { binds: CHECKOUT_BINDS }), INSIDE);
    expect(tests.filter(({ passed }) => !passed)).toEqual([]);
    expect(tests.length).toBeGreaterThan(0);
  },
);
