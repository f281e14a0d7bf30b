import { fileURLToPath } from 'node:url';
import { byRun } from '@hoodcloud/testkit/full-run';
import { createLab, type HostLab, hostsAvailable } from '@hoodcloud/testkit/host-lab/host-lab';
import { CHECKOUT_BINDS, vitestInside } from '@hoodcloud/testkit/host-lab/vitest-inside';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

const inside = (name: string) => fileURLToPath(new URL(`../../testing/systemd/${name}.inside.ts`, import.meta.url));

/** By file: the tests that `npm test` runs. Each file boots a host, and each test reloads systemd several times. */
const SAMPLES: Readonly<Record<string, RegExp>> = {
  'systemd-conformance': /adapter the (service|hold) /, // the process adapter's tests cover the files
  'unit-kinds': /Type=notify|Type=forking$|node@main|like Cosmovisor|is a user unit|masked|warns of settings/,
  'trial-run': /shipped unit/,
  'unit-stops': /./,
  'unit-crashes':
    /is enabled and (exited|was stopped$)|is disabled and was killed|never ran|lock|standby|activating|respawn|just restarted/,
};

const FILES: readonly (readonly [title: string, file: string])[] = [
  ['keeps the contract of runtime adapters', 'systemd-conformance'],
  ['undoes a changed unit file', 'systemd-adapter'],
  ['replaces and restores a link to versioned directories', 'release-link'],
  ['knows the kinds of units that fleets have', 'unit-kinds'],
  ['stops units without force, and brings back what stopped with them', 'unit-stops'],
  ['waits for slow and restarting units', 'unit-starts'],
  ['distinguishes crashes from stops, and lets a migration continue', 'unit-crashes'],
  ['polls many units at once', 'many-units'],
  ['talks to systemd over D-Bus', 'bus'],
  ['runs hooks with the unit’s settings', 'unit-hooks'],
  ['isolates trial runs', 'trial-run'],
];

describe.skipIf(!hostsAvailable())('the systemd adapter inside a host', () => {
  let lab: HostLab;
  let hosts = 0;

  beforeAll(async () => {
    lab = await createLab();
  });
  afterAll(() => lab.clean());

  // In parallel on a host each, since they mostly wait.
  it.concurrent.each(byRun({ sample: FILES.filter(([, file]) => file in SAMPLES), full: FILES }))(
    '%s',
    { timeout: 600_000 },
    async (_, file) => {
      const host = await lab.up(`units-${++hosts}`, { binds: CHECKOUT_BINDS });
      const tests = await vitestInside(host, inside(file), byRun({ sample: SAMPLES[file], full: undefined }));
      for (const { name, passed, durationMs } of tests) console.log(`${passed ? '✓' : '✗'} ${name} ${durationMs} ms`);
      expect(tests.filter(({ passed }) => !passed)).toEqual([]);
      expect(tests.length).toBeGreaterThan(0);
    },
  );
});
