import { setTimeout as sleep } from 'node:timers/promises';
import type { AgentList, AgentView } from '@hoodcloud/contracts/http/agents';
import { PATHS } from '@hoodcloud/contracts/http/api-paths';
import { agentVersionText } from '@hoodcloud/contracts/http/component-text';
import type { CreatedEnrollmentToken } from '@hoodcloud/contracts/http/enrollment';
import { type AgentUpgradeStatus, isAgentUpgradeOpen } from '@hoodcloud/domain/node/agent-upgrade';
import type { Command } from 'commander';
import type { Act, CommandIo } from '../command/command-io.ts';
import { EXIT, type ExitCode } from '../core/exit-code.ts';
import { renderTable } from '../output/table.ts';
import { unlessAway } from '../watch/outage.ts';

const POLL_MS = 2000;

const AFTER = `
The new agent is the one that comes with the server, so upgrade the server first. One host of each platform goes first.
If the new agent fails on a host, that host tries to restore the old one, and no further host starts.
No node is restarted.

Exits with 1 if the upgrade failed, and with 3 if hosts were left out.`;

/** `hoodctl agent …` */
export function addAgentCommands(program: Command, act: Act): void {
  const agent = program.command('agent').description("list and upgrade the hosts' agents");
  agent.command('list').description('list the agent of each host, with its version').action(act(list));
  agent
    .command('upgrade')
    .argument('[hosts...]', 'only these hosts, each by its name or that of one of its nodes')
    .description('upgrade outdated agents, a canary first')
    .addHelpText('after', AFTER)
    .action(act(upgrade));
  agent.command('cancel').description('let no further host start its agent upgrade').action(act(cancel));
}

async function list(io: CommandIo): Promise<void> {
  const { items } = await io.api.get<AgentList>(PATHS.agents);
  io.answer(items, renderAgents);
  if (items.some(({ outdated }) => outdated) && !isRunning(items)) io.remark('Next: hoodctl agent upgrade');
}

async function cancel(io: CommandIo): Promise<void> {
  io.answer((await io.api.post<AgentList>(PATHS.cancelAgentUpgrade, {})).items, renderAgents);
}

async function upgrade(io: CommandIo, hosts: readonly string[]): Promise<ExitCode> {
  const all = await follow(io, await io.api.post<AgentList>(PATHS.agentUpgrade, { hosts }));
  if (isRunning(all)) {
    io.remark('The upgrade continues on the server. To stop it: hoodctl agent cancel');
    return EXIT.left;
  }
  const agents = all.filter(
    ({ host, nodes }) => hosts.length === 0 || [host, ...nodes].some((name) => hosts.includes(name)),
  );
  // The token only has to allow the download, so it admits no node by itself.
  const token =
    hostsThatAre('manual', agents) === ''
      ? null
      : await io.api.post<CreatedEnrollmentToken>(PATHS.enrollmentTokens, { max_uses: 1, requires_approval: true });
  const host_command = token && `${token.command} --upgrade-agent`;
  io.answerVerbatim({ agents, host_command }, () => `${renderAgents(agents)}\n${verdict(agents, host_command)}\n`);
  if (hostsThatAre('failed', agents) !== '') return EXIT.failed;
  return agents.some(isLeftOut) ? EXIT.needsPerson : EXIT.done;
}

/** Prints each change until the upgrade has ended or the user interrupts. */
async function follow(io: CommandIo, { items }: AgentList): Promise<AgentView[]> {
  const { interrupted: signal } = io.context;
  const printed = new Set<string>();
  const sayOnce = (line: string): void => {
    if (!printed.has(line)) io.remark(line);
    printed.add(line);
  };
  const poll = (): Promise<AgentList> => io.api.get<AgentList>(PATHS.agents);
  let agents = items;
  while (isRunning(agents) && !signal.aborted) {
    for (const agent of agents) {
      if (agent.upgrade !== null && upgradeText(agent) !== 'waiting') sayOnce(`${agent.host}: ${upgradeText(agent)}`);
    }
    await sleep(POLL_MS, undefined, { signal }).catch(() => undefined); // only the signal ends it early
    if (!signal.aborted) agents = (await unlessAway(io, poll, sayOnce))?.items ?? agents;
  }
  return agents;
}

function verdict(agents: readonly AgentView[], hostCommand: string | null): string {
  const failed = hostsThatAre('failed', agents);
  if (failed !== '') return `Stopped: the upgrade failed on ${failed}.`;
  const summary = `${agents.filter((agent) => !isLeftOut(agent)).length} of ${agents.length} agents are up to date.`;
  if (hostCommand === null) return summary;
  return `${summary}\nRun this line on ${hostsThatAre('manual', agents)} within an hour, one host first. It contains a secret.\n\n${hostCommand}`;
}

function isRunning(agents: readonly AgentView[]): boolean {
  return agents.some((agent) => agent.upgrade !== null && isAgentUpgradeOpen(agent.upgrade.status));
}

function isLeftOut({ outdated, shipped_version }: AgentView): boolean {
  return outdated || shipped_version === null;
}

function hostsThatAre(status: AgentUpgradeStatus, agents: readonly AgentView[]): string {
  return agents.flatMap((agent) => (agent.upgrade?.status === status ? agent.host : [])).join(', ');
}

function upgradeText({ upgrade: part }: AgentView): string {
  return [part?.status.replace('_', ' '), part?.message.replace(/\s+/g, ' ')].filter(Boolean).join('. ');
}

function renderAgents(agents: readonly AgentView[]): string {
  const rows = agents.map((agent) => [
    agent.host,
    agent.nodes.join(', '),
    agent.online ? 'online' : 'offline',
    agentVersionText({ agent_version: agent.version, agent_outdated: agent.outdated }),
    agent.shipped_version ?? `none for ${agent.platform ?? 'this platform'}`,
    upgradeText(agent),
  ]);
  return renderTable(['host', 'nodes', 'agent', 'version', 'server has', 'upgrade'], rows);
}
