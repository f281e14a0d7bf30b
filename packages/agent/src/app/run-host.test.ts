import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pino } from 'pino';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { type AgentConfig, parseAgentConfig } from '../config/agent-config.ts';
import { nodesOf } from '../config/host-nodes.ts';
import { hostFindings, hostStatus } from '../local-cli/across-nodes.ts';
import { loadCredential } from '../state/agent-credential.ts';
import { TestGateway } from '../testing/test-gateway.ts';
import { joinHost, leaveHost } from './membership.ts';
import { nodeStop } from './node-commands.ts';
import { runAgent } from './run-host.ts';

const log = pino({ level: 'silent' });
const quiet = (): void => undefined;
let folder: string;
let gateway: TestGateway;
let config: AgentConfig;
let ending: AbortController;
let running: Promise<void> | undefined;

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'hoodcloud-nodes-'));
  gateway = new TestGateway();
  gateway.tokens = new Set(['first', 'second']);
  await gateway.listen();
  const components = (name: string): object[] => {
    const install_path = join(folder, name, 'bin');
    const runtime = { type: 'process', command: [install_path], autostart: false };
    return [{ binary_name: name, install_path, data_dir: join(folder, name), runtime }];
  };
  const file = {
    control_plane: { address: `127.0.0.1:${gateway.port}` },
    state_dir: join(folder, 'state'),
    host: 'fra-1',
    components: components('gaiad'),
    nodes: [{ name: 'eth', components: components('geth') }],
  };
  config = parseAgentConfig('agent.yaml', JSON.stringify(file));
  ending = new AbortController();
});

afterEach(async () => {
  ending.abort();
  await running;
  for (const node of nodesOf(config)) await nodeStop(node, node.components[0]?.binary_name ?? '', true);
  gateway.server.forceShutdown();
  await rm(folder, { recursive: true, force: true });
});

it('serves a node although another has not joined, and says how that one joins', async () => {
  await expect(joinHost(config, 'first', quiet)).rejects.toThrow('pass --node with one of default, eth');
  await joinHost(config, 'first', quiet, 'eth');
  running = runAgent(config, log, ending.signal);
  await expect
    .poll(() => gateway.all('hello'))
    .toMatchObject([{ host: 'fra-1', components: [{ binaryName: 'geth' }] }]);
  await expect(runAgent(config, log, ending.signal)).rejects.toMatchObject({ code: 'already_running' });

  expect((await hostStatus(config)).json).toMatchObject({
    nodes: [
      { local_node: 'default', node: null },
      { local_node: 'eth', agent_running: true },
    ],
  });
  const findings = await hostFindings(config);
  expect(findings.filter(({ check }) => check === 'clock')).toHaveLength(1);
  expect(findings.filter(({ check }) => check === 'credential')).toMatchObject([
    { local_node: 'default', verdict: 'trouble', todo: expect.stringContaining('join --node default --token') },
    { local_node: 'eth', verdict: 'ok' },
  ]);
});

it('lets one node leave without the other, and lists the backups of both for the uninstaller', async () => {
  await joinHost(config, 'first', quiet, 'default');
  await joinHost(config, 'second', quiet);
  const joined = (): Promise<boolean[]> =>
    Promise.all(nodesOf(config).map(async ({ state_dir }) => (await loadCredential(state_dir)) !== null));
  await leaveHost(config, { force: false, keepCredential: false, node: 'eth' }, quiet);
  expect(await joined()).toEqual([true, false]);
  await leaveHost(config, { force: false, keepCredential: false }, quiet);
  expect(await joined()).toEqual([false, false]);
  const listed = await readFile(join(config.state_dir, 'backup-folders'), 'utf8');
  expect(listed).toBe(`${folder}/geth/.upgrade-backup\n${folder}/gaiad/.upgrade-backup\n`);
});
