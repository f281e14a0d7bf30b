import { fileURLToPath } from 'node:url';
import { createDockerLab, dockerAvailable } from '@hoodcloud/testkit/docker-lab/docker-lab';
import { CHECKOUT_BINDS, vitestInside } from '@hoodcloud/testkit/host-lab/vitest-inside';
import { expect, it, onTestFinished } from 'vitest';

/** Debian's Compose 1 runs the tests, unless this names another binary. */
const { COMPOSE_BIN } = process.env;
const binds = [
  ...CHECKOUT_BINDS,
  ...(COMPOSE_BIN ? [{ source: COMPOSE_BIN, target: '/usr/local/bin/docker-compose' }] : []),
];

it.skipIf(!dockerAvailable())(
  'keeps Compose files, arguments and wrapper images true',
  { timeout: 1_800_000 },
  async () => {
    const { lab, host } = await createDockerLab('compose', { binds });
    onTestFinished(() => lab.clean());
    const tests = await vitestInside(
      host,
      fileURLToPath(new URL('../../testing/docker/compose-files.inside.ts', import.meta.url)),
    );
    for (const { name, passed } of tests) console.log(`${passed ? '✓' : '✗'} ${name}`);
    expect(tests.filter(({ passed }) => !passed)).toEqual([]);
    expect(tests.length).toBeGreaterThan(0);
  },
);
