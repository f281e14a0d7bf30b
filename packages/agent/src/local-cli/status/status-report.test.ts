import { mkdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Outcome } from '@hoodcloud/contracts/wire/agent-v1';
import { longTest } from '@hoodcloud/testkit/long-test';
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest';
import { nodeStop, serviceNamed } from '../../app/node-commands.ts';
import { adapterFor, sharedByAdapters } from '../../components/component-adapters.ts';
import { ProcessHost } from '../../testing/process-host.ts';
import { failedVersionLog, historyReport } from './history-report.ts';
import { historyText } from './history-text.ts';
import { statusReport, statusText } from './status-report.ts';

vi.setConfig({ testTimeout: 120_000, hookTimeout: 120_000 });

let host: ProcessHost;
beforeAll(async () => {
  host = await ProcessHost.make();
});
afterAll(() => host.dispose());

it('the agent starts despite a damaged record and a damaged contact file', async () => {
  await mkdir(join(host.config.state_dir, 'attempts'), { recursive: true });
  await writeFile(join(host.config.state_dir, 'attempts', 'torn.json'), '{"format":1,"attem');
  await writeFile(join(host.config.state_dir, 'contact.json'), '');
  await host.startAgent();
  const { unreadable_records } = await statusReport(host.config);
  expect(unreadable_records).toEqual([]); // quarantined by the agent
});

it('the status names versions by checksum, and the last contact', async () => {
  expect(await host.upgrade('good')).toMatchObject({ outcome: Outcome.COMPLETED });
  const report = await statusReport(host.config);
  expect(report).toMatchObject({
    agent_running: true,
    node: { name: 'validator-1' },
    control_plane: { connected: true, last_contact_at: expect.stringMatching(/^20/) },
    components: [{ state: 'running', held: false, running: { version: 'v2.0.0' }, open: null, error: null }],
  });
  expect(statusText(report)).toMatch(/running {4}v2\.0\.0 {2}sha256:.*\n {2}installed {2}the same/);
});

longTest('the history shows outcomes and reasons, and the log of the version that failed', async () => {
  expect(await host.upgrade('bad', 'crashes')).toMatchObject({ outcome: Outcome.ROLLED_BACK });
  const [bad, good] = await historyReport(host.config, null);
  expect(good).toMatchObject({ attempt_id: 'good', outcome: 'completed', reason: null, log: null });
  expect(bad).toMatchObject({
    attempt_id: 'bad',
    outcome: 'rolled_back',
    failed_action: 'start_node',
    reason: expect.stringContaining('panic: bad data'),
    backup: join(host.folder, 'data', '.upgrade-backup', 'bad'),
    log: join(host.folder, 'data', '.upgrade-backup', 'bad', 'failed-version.log'),
  });
  expect(historyText(await historyReport(host.config, 'node'))).toMatch(
    /✗ failed, rolled back .*s\n {2}attempt {2}bad/,
  );
  expect(await failedVersionLog(host.config, 'bad')).toContain('panic: bad data');
  await rm(bad?.log ?? '');
  expect(await failedVersionLog(host.config, 'bad')).toContain('panic: bad data'); // the record has its last lines
  await expect(failedVersionLog(host.config, 'good')).rejects.toMatchObject({ code: 'no_log' });
  await expect(failedVersionLog(host.config, 'none')).rejects.toMatchObject({ code: 'unknown_attempt' });
});

it('a stop that cannot reach Docker says that it is recorded', async () => {
  const runtime = { type: 'docker', container: 'node', socket: join(host.folder, 'no.sock') };
  const components = [{ ...host.config.components[0], binary_name: 'boxed', install_path: null, runtime }];
  const config = { ...host.config, components };
  await expect(nodeStop(config, 'boxed', false)).rejects.toThrow(/unreachable.*The stop is recorded/);
  expect(await serviceNamed(config, 'boxed').shouldRun()).toBe(false);
});

it('the status works while the agent is down', async () => {
  await host.stopAgent();
  const report = await statusReport(host.config);
  expect(report).toMatchObject({
    agent_running: false,
    control_plane: { connected: false, last_contact_at: expect.stringMatching(/^20/) },
    components: [{ state: 'running' }],
  });
  expect(statusText(report)).toContain('not running');
});

it('the status tells a node that has crashed from one that was stopped', async () => {
  const runtime = { type: 'process', command: ['/bin/false'], restart_delay_ms: 60_000 };
  const broken = await ProcessHost.make({ runtime });
  onTestFinished(() => broken.dispose());
  const { config } = broken;
  for (const component of config.components) await adapterFor(config, component, sharedByAdapters()).prepare();
  await expect.poll(async () => (await statusReport(config)).components[0]?.crashed, { timeout: 30_000 }).toBe(true);
  const report = await statusReport(config);
  expect(statusText(report)).toContain('node  crashed, waiting_restart  (');
  // This is the state of a container or unit that nothing restarts.
  const components = report.components.map((one) => ({ ...one, state: 'stopped' as const }));
  expect(statusText({ ...report, components })).toContain('node  crashed  (');
  await nodeStop(config, 'node', true);
  expect(statusText(await statusReport(config))).toContain('node  stopped');
});
