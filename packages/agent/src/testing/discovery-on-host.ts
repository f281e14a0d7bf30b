import { AGENT_ON_HOST, agentBundle } from '@hoodcloud/testkit/host-lab/agent-on-host';
import type { Host } from '@hoodcloud/testkit/host-lab/lab-host';
import { agentYamlText } from '../discovery/agent-yaml.ts';
import type { Discovery } from '../discovery/rules/findings.ts';

export async function copyAgentTo(host: Host): Promise<void> {
  await host.writeFile(AGENT_ON_HOST.program, await agentBundle());
}

/** Runs `hoodcloud-agent discover` on a lab host. */
export async function discoverOn(
  host: Host,
  ...flags: readonly string[]
): Promise<Discovery & { code: number | null }> {
  const { code, stdout, stderr } = await host.exec('node', AGENT_ON_HOST.program, 'discover', '--json', ...flags);
  if (stdout === '') throw new Error(`discover exited with ${code}: ${stderr}`);
  return { ...JSON.parse(stdout), code };
}

/** Writes agent.yaml from the findings. @returns what `hoodcloud-agent status --json` then reports */
export async function statusWith(host: Host, discovery: Discovery): Promise<unknown> {
  const base = { control_plane: { address: '127.0.0.1:9090' }, state_dir: AGENT_ON_HOST.stateDir };
  await host.writeFile(AGENT_ON_HOST.config, agentYamlText(discovery, base));
  return JSON.parse(await host.must('node', AGENT_ON_HOST.program, 'status', '--json'));
}
