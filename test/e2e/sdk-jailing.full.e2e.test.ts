import { FORKD_ON_HOST, setPauseAfter } from '@hoodcloud/testkit/chains/sdk-chain-host';
import { AGENT_ON_HOST } from '@hoodcloud/testkit/host-lab/agent-on-host';
import { hostsAvailable } from '@hoodcloud/testkit/host-lab/host-lab';
import { until } from '@hoodcloud/testkit/until';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { FleetNode } from './cometbft-fleet.ts';
import { type SdkFleet, startSdkFleet } from './sdk-chain/sdk-fleet.ts';
import {
  expectCaughtAtCanary,
  incidentsOf,
  PRESET_PROFILE,
  rollOutPatch,
  untilSigning,
} from './sdk-chain/signing-fleet.ts';

const MINUTE = 60_000;
const { home, unit } = FORKD_ON_HOST;
const KEY = `${home}/config/priv_validator_key.json`;
const STATE = `${home}/data/priv_validator_state.json`;
const AHEAD = '{ "height": "1000000", "round": 0, "step": 0 }';
/** Leaves too little for one unit of voting power. */
const MOST_STAKE = 99_500_000;
const LAYOUT = [
  { name: 'a' },
  { name: 'b' },
  { name: 'c', type: 'validator', withoutMetrics: true },
  { name: 'd', type: 'validator' },
  { name: 'e', type: 'full', withoutMetrics: true },
];

describe.skipIf(!hostsAvailable())('on a Cosmos SDK chain that jails after 50 misses', { timeout: 15 * MINUTE }, () => {
  let fleet: SdkFleet;
  let [validator, withMetrics, full] = [] as unknown as [FleetNode, FleetNode, FleetNode];

  const restart = ({ host }: FleetNode, meanwhile: string) =>
    host.sh(`systemctl stop ${unit}; ${meanwhile}; systemctl start ${unit}`);
  const openIncident = async (category: string) =>
    (await incidentsOf(fleet, '?status=open')).find((incident) => incident.category === category);
  const untilIncident = (category: string) => until(`an incident ${category}`, () => openIncident(category));

  beforeAll(async () => {
    fleet = await startSdkFleet('jail', PRESET_PROFILE, LAYOUT, { signedBlocksWindow: 100 });
    [validator, withMetrics, full] = fleet.ours as [FleetNode, FleetNode, FleetNode];
    // The other operators then keep the chain going by themselves.
    for (const name of ['jail-a', 'jail-b']) await fleet.chain.network.changeStake(name, 400_000_000);
  }, 20 * MINUTE);
  afterAll(() => fleet?.dispose());

  it('losing stake during a health check and regaining it fails nothing', async () => {
    const { name } = withMetrics.host;
    await untilSigning(fleet, withMetrics);
    const flags = ['--strategy', 'canary', '--canary', name, '--health-wait', '30s'];
    const rollout = await rollOutPatch(fleet, 'v1.0.1', null, ...flags);
    await until('the canary to be stopped', async () => (await rollout.exits()).includes(1));
    await fleet.chain.network.changeStake(name, -MOST_STAKE);
    await untilSigning(fleet, withMetrics, 'inactive', /---$/);
    await rollout.until('the canary to pass', (_, rows) => rows.some(({ status }) => status === 'succeeded'));
    await fleet.chain.network.changeStake(name, MOST_STAKE);
    await untilSigning(fleet, withMetrics);

    await rollout.until('the rollout to end', ({ status }) => status === 'completed' || status === 'paused');
    expect((await rollout.rows()).map(({ status }) => status)).toEqual(['succeeded', 'succeeded']);
    expect(await incidentsOf(fleet)).toEqual([]);
    expect((await fleet.plane.hoodctl.node(full.host.name)).signing).toBeNull();
  });

  it('a release whose signing state is ahead of the chain fails at the canary, before it is jailed', async () => {
    await validator.host.writeFile(`${home}/data/ahead.json`, AHEAD, 0o644);
    const row = await expectCaughtAtCanary(fleet, validator, 'v1.0.2', {
      priv_validator_state_file: 'data/ahead.json',
    });
    expect(row?.error_message).toContain('signed before the upgrade and does not now');
    await untilSigning(fleet, validator);
  });

  it('a validator that stops signing opens an incident, and is shown as jailed until it is unjailed', async () => {
    await restart(withMetrics, `cp ${STATE} /tmp/state; echo '${AHEAD}' >${STATE}`);
    const { name } = withMetrics.host;
    await until('an incident', async () => (await openIncident('validator_not_signing'))?.node_name === name);
    await untilSigning(fleet, withMetrics, 'jailed');
    expect(await untilIncident('validator_jailed')).toMatchObject({ node_name: name, severity: 'critical' });

    await restart(withMetrics, `cat /tmp/state >${STATE}`);
    // Its term of one second is long over by then.
    await untilSigning(fleet, withMetrics, 'jailed', /-{10}$/);
    expect(await fleet.plane.hoodctl.does('node', 'show', name)).toMatch(/jailed/i);
    await fleet.chain.network.unjail(name);
    await untilSigning(fleet, withMetrics);
    await until('the incident to be resolved', async () => !(await openIncident('validator_jailed')));
  });

  it('a key on two hosts opens an incident, and is shown as slashed once both have used it', async () => {
    await restart(full, `echo '${await validator.host.readFile(KEY)}' >${KEY}; echo '${AHEAD}' >${STATE}`);
    const { summary } = await untilIncident('duplicate_key');
    for (const word of [validator.host.name, full.host.name, validator.validator.address])
      expect(summary).toContain(word);

    // Its agent would keep the copy down if it looked in the middle of the restart.
    await full.host.must('systemctl', 'stop', AGENT_ON_HOST.unit);
    // The copy votes against the blocks that the original votes for.
    await setPauseAfter(full.host, 0);
    await restart(full, `echo '${AHEAD.replace('1000000', '0')}' >${STATE}`);
    await untilSigning(fleet, validator, 'slashed');
  });
});
