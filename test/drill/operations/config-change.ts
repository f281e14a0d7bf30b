import { CHAIN } from '../lab/fleet.ts';
import { SERVER_DATA } from '../lab/server.ts';
import { PATCH_RELEASES } from '../run/releases.ts';
import { HEALTH_WAIT } from '../run/run.ts';
import type { Operation } from '../run/scenario.ts';

/** A release that comes with an edit of a config file. */
export const operation: Operation = {
  releases: PATCH_RELEASES,
  async perform(run, kind, reach) {
    const { host } = run.fleet.server;
    await run.must(...(await run.release('v1.0.1', kind)), '--out', '/srv/manifest.yaml');
    const manifest = await host.readFile('/srv/manifest.yaml');
    const id = /^upgrade_id: (.+)/m.exec(manifest)?.[1];
    const edit = 'config_edits:\n  - path: config/config.toml\n    set: { moniker: edited }\n';
    await host.writeFile(`${SERVER_DATA}/chains/upgrades/${CHAIN}/${id}.yaml`, manifest + edit);
    await reach('before');
    const risk = kind === 'migrates-one-way' ? ['--acknowledge-state-risk'] : [];
    await run.type(['hoodctl', 'upgrade', CHAIN, 'v1.0.1', ...risk, ...HEALTH_WAIT, '--yes'], {
      goal: run.goal({ release: 'v1.0.1', moniker: 'edited' }),
    });
  },
};
