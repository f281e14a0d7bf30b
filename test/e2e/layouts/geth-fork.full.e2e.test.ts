import { readFile } from 'node:fs/promises';
import type { Page } from '@hoodcloud/contracts/common/fields';
import type { IncidentView } from '@hoodcloud/contracts/http/incidents';
import type { UpcomingUpgradeView } from '@hoodcloud/contracts/http/upcoming';
import { ensureGeth } from '@hoodcloud/testkit/chains/geth-binaries';
import { hostsAvailable } from '@hoodcloud/testkit/host-lab/host-lab';
import { until } from '@hoodcloud/testkit/until';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { LayoutLab } from './layout-lab.ts';

const PORTS = { 'geth-a': 8545, 'geth-b': 8645 } as const;
type Name = keyof typeof PORTS;
/** Long enough for a restart and a reminder on a busy machine. */
const LEAD_SECONDS = 120;

describe.skipIf(!hostsAvailable())('two geth nodes, of which one lacks the next fork', () => {
  let lab: LayoutLab;
  let genesis: { config: Record<string, unknown> };
  let osakaTime: number;

  /** Starts a node with Osaka at this time, or without it. It keeps its blocks. */
  async function configure(name: Name, time: number | undefined): Promise<void> {
    const config = { ...genesis.config, osakaTime: time };
    await lab.host.writeFile(`/opt/${name}/genesis.json`, JSON.stringify({ ...genesis, config }));
    await lab.host.sh(`systemctl stop ${name}
/opt/${name}/geth --datadir /var/lib/${name} init /opt/${name}/genesis.json
systemctl start ${name}`);
  }

  async function install(name: Name, binary: Buffer) {
    const [path, data] = [`/opt/${name}/geth`, `/var/lib/${name}`];
    const start = `${path} --dev --dev.period 2 --datadir ${data} --ipcdisable --http --http.port ${PORTS[name]}`;
    await lab.host.writeFile(path, binary, 0o755);
    await lab.host.writeFile(
      `/etc/systemd/system/${name}.service`,
      `[Service]\nExecStart=${start}\nKillSignal=SIGINT\n`,
    );
    await lab.host.must('systemctl', 'daemon-reload');
    genesis ??= JSON.parse(await lab.host.sh(`${path} --dev dumpgenesis 2>/dev/null`));
    await configure(name, undefined);
    const endpoints = { rpc: { url: `http://127.0.0.1:${PORTS[name]}` } };
    const runtime = { type: 'systemd', unit: `${name}.service` };
    return { binary_name: 'geth', install_path: path, data_dir: data, endpoints, runtime };
  }

  const untilListed = <Item>(path: string, wanted: object): Promise<Item> =>
    until(
      `${path} to list ${JSON.stringify(wanted)}`,
      () =>
        lab.api.paced(async () => {
          const { items } = await lab.plane.hoodctl.get<Page<Item>>(path);
          expect(items).toMatchObject([wanted]);
          return items[0];
        }),
      (LEAD_SECONDS + 60) * 1000,
    );
  const untilFork = (wanted: object) => untilListed<UpcomingUpgradeView>('/upcoming-upgrades?state=all', wanted);
  const untilIncident = (wanted: object) => untilListed<IncidentView>('/incidents?status=open', wanted);

  async function hoodctl(...words: string[]) {
    const answer = await lab.plane.hoodctl.run(...words);
    console.info(`$ hoodctl ${words.join(' ')}\n${answer.stdout}${answer.stderr}(exit ${answer.code})`);
    return answer;
  }

  beforeAll(async () => {
    const binary = await readFile((await ensureGeth('v1.16.9')).path);
    lab = await LayoutLab.open();
    const chain = lab.chain('devnet', { profile: { extends: 'geth', health: {} } });
    const nodes = [];
    for (const name of ['geth-a', 'geth-b'] as const) {
      nodes.push({ name, chain, components: [await install(name, binary)] });
    }
    await lab.joinNodes(lab.host, nodes);
  }, 900_000); // geth may have to be built first
  afterAll(() => lab?.dispose());

  it('the calendar tells them apart beforehand, and pages', async () => {
    expect((await hoodctl('upcoming', '--check')).code).toBe(0);
    osakaTime = Math.floor(Date.now() / 1000) + LEAD_SECONDS;
    await configure('geth-a', osakaTime);
    const due_at = new Date(osakaTime * 1000).toISOString();
    const { id } = await untilFork({ state: 'scheduled', due_at, readiness: '1 of 2 nodes know it, unconfirmed' });

    const list = await hoodctl('upcoming', '--check');
    expect(list).toMatchObject({ code: 3, stdout: expect.stringContaining('1 of 2 nodes know it') });
    expect(list.stderr).toContain('geth-b (geth does not know it)');
    expect((await hoodctl('upcoming', 'show', id.slice(0, 8))).stdout).toContain('Only geth-a has named this fork');
    const summary = expect.stringContaining('geth-b (geth does not know it)');
    await untilIncident({ category: 'upgrade_not_ready', severity: 'critical', summary });
  }, 300_000);

  it('afterwards one has missed it, although it is healthy and synced', async () => {
    const { id } = await untilFork({ state: 'missed', readiness: '1 of 2 nodes follow it, 1 missed it, unconfirmed' });
    await untilIncident({ category: 'fork_missed', summary: expect.stringContaining('geth-b missed it') });
    expect(await lab.api.node('geth-b')).toMatchObject({ application_health: 'ok', sync_status: 'synced' });
    expect((await hoodctl('upcoming', 'show', id.slice(0, 8))).stdout).toContain(
      'geth-b: geth is still on the old rules',
    );
    await hoodctl('incident', 'list');
  }, 300_000);

  it('the fork is done once that node follows it too', async () => {
    // geth refuses a fork that lies before its head, so the blocks on the old rules must go.
    await lab.host.sh('systemctl stop geth-b; rm -r /var/lib/geth-b');
    await configure('geth-b', osakaTime);
    await untilFork({ state: 'done', readiness: '2 of 2 nodes follow it' });
    const isQuiet = async () =>
      (await lab.plane.hoodctl.get<Page<IncidentView>>('/incidents?status=open')).items.length === 0;
    await until('the incident to resolve', () => lab.api.paced(isQuiet), 60_000);
    expect((await hoodctl('upcoming', '--state', 'all', '--check')).code).toBe(0);
  }, 300_000);
});
