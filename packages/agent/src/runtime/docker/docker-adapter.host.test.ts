import { fileURLToPath } from 'node:url';
import { createDockerLab, type DockerLab, dockerAvailable } from '@hoodcloud/testkit/docker-lab/docker-lab';
import { byRun } from '@hoodcloud/testkit/full-run';
import type { Host } from '@hoodcloud/testkit/host-lab/lab-host';
import { CHECKOUT_BINDS, vitestInside } from '@hoodcloud/testkit/host-lab/vitest-inside';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

const inside = (name: string) => fileURLToPath(new URL(name, import.meta.url));

/** Debian's Compose 1 runs the Compose tests, unless this names another binary. */
const { COMPOSE_BIN } = process.env;
const binds = [
  ...CHECKOUT_BINDS,
  ...(COMPOSE_BIN ? [{ source: COMPOSE_BIN, target: '/usr/local/bin/docker-compose' }] : []),
];

/** By host: the tests that `npm test` runs. Containers are expensive, so the others are left to the full run. */
const SAMPLES: Readonly<Record<string, RegExp>> = {
  contract:
    /adapter the (hold|backup) |is installed once|are two answers|is refused when|is not started|never killed|says why/,
  layer: /never go backwards|cache of 20/,
  compose:
    /has one container after an upgrade|after compose down|just before its|before:start_node|nobody confirms|policy back/,
  status: /was locked|has crashed when it exited|names its copy|a busy Docker|is named only if/,
};

const FILES: readonly (readonly [title: string, host: string, file: string])[] = [
  ['keeps the contract of runtime adapters', 'contract', '../../testing/docker/docker-conformance.inside.ts'],
  ['handles failures of hosts, Docker and registries', 'trouble', '../../testing/docker/docker-adapter.inside.ts'],
  [
    'leaves no old container behind, and removes nobody else’s',
    'backups',
    '../../testing/docker/docker-backups.inside.ts',
  ],
  ['runs hooks with the container’s settings', 'steps', '../../testing/docker/container-hooks.inside.ts'],
  [
    'keeps one instance and the rollback under Compose and prune',
    'compose',
    '../../testing/docker/docker-compose.inside.ts',
  ],
  [
    'reports crashes, duplicates, health and a stop that is ignored',
    'status',
    '../../testing/docker/docker-status.inside.ts',
  ],
  ['keeps the files outside the mounts', 'layer', '../../testing/docker/container-layer.inside.ts'],
  ['lets a node move out only once nothing can start it', 'moving', '../../testing/docker/move-out.inside.ts'],
  ['refuses an unfit image before the stop', 'preflight', '../../testing/docker/preflight.inside.ts'],
];

describe.skipIf(!dockerAvailable())('the Docker adapter inside a host', () => {
  let lab: DockerLab;
  let first: Host | null;

  beforeAll(async () => {
    ({ lab, host: first } = await createDockerLab('first', { binds }));
  });
  afterAll(() => lab.clean());

  /** Each file has its own Docker daemon, which it may prune or kill. */
  async function unusedHost(name: string): Promise<Host> {
    const host = first;
    first = null;
    return host ?? (await lab.up(name, { binds })).host;
  }

  // In parallel, since they mostly wait.
  it.concurrent.each(byRun({ sample: FILES.filter(([, host]) => host in SAMPLES), full: FILES }))(
    '%s',
    { timeout: 1_200_000 },
    async (_, host, file) => {
      const only = byRun({ sample: SAMPLES[host], full: undefined });
      const tests = await vitestInside(await unusedHost(host), inside(file), only);
      for (const { name, passed } of tests) console.log(`${passed ? '✓' : '✗'} ${name}`);
      expect(tests.filter(({ passed }) => !passed)).toEqual([]);
      expect(tests.length).toBeGreaterThan(0);
    },
  );
});
