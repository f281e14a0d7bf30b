import { hostsAvailable } from '@hoodcloud/testkit/host-lab/host-lab';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type CrashCell, cellsOf } from './crash-cells.ts';
import { CrashGround } from './crash-ground.ts';
import { CrashLane } from './crash-lane.ts';
import { crashLayout, LAYOUTS } from './release-layouts.ts';

/** The undo of the other steps is the same for every kind of release, and the main matrix has it. */
const UNDOES_RELEASE = /:(start_node|install_artifact|acquire_artifact|stop_node)$/;

/** Before a step, the release's files are as after the previous one. */
function touchesRelease({ point, release }: CrashCell): boolean {
  if (release === 'good') return !point.startsWith('before:') || point === 'before:install_artifact';
  if (release === 'recalled') return point.startsWith('after-undo');
  return UNDOES_RELEASE.test(point) && !point.startsWith('before-undo');
}

const CELLS = (['agent_killed', 'power_lost'] as const)
  .flatMap((fault) => cellsOf('systemd', fault))
  .filter(touchesRelease);

describe.skipIf(!hostsAvailable())('a fault in the upgrade of a release of several files', () => {
  let ground: CrashGround;
  beforeAll(async () => {
    ground = await CrashGround.prepare();
  });
  afterAll(() => ground?.close());

  it.concurrent.each(LAYOUTS)(
    `%s: fully old or fully new, and reported correctly, in ${CELLS.length} cases`,
    { timeout: 7_200_000 },
    async (name) => {
      const lane = await CrashLane.open(ground, 'systemd', name, [], await crashLayout(name, ground));
      try {
        for (const cell of CELLS) {
          const { violations, log, host, seconds } = await lane.run(cell);
          const title = `${name} ${cell.fault} ${cell.release} ${cell.point}`;
          console.log(`${title}: ${host} after ${seconds.toFixed(0)} s`);
          expect(violations, `${title}; see ${log}`).toEqual([]);
        }
        expect(await lane.watched()).toMatchObject({ most: 1, doubles: [] });
      } finally {
        await lane.close();
      }
    },
  );
});
