import { DEFAULT_NODE } from '../../config/node-fields.ts';
import { AgentError } from '../../errors/agent-error.ts';
import type { HostFacts } from '../facts/host-facts.ts';
import { describeNode, unusedName } from './describe-node.ts';
import { findParts } from './find-parts.ts';
import type { Answers, Discovery } from './findings.ts';
import { type Group, groupParts } from './group-parts.ts';
import { Interview } from './interview.ts';
import type { Part } from './part.ts';

/** Leaves room for a number within the 40 characters of a node's name. */
const MAX_NAME = 36;

/**
 * The nodes that the facts and answers establish, and the questions that remain.
 * @throws AgentError `invalid_config` for answers that cannot apply
 */
export async function evaluateHost(host: HostFacts, answers: Answers = {}): Promise<Discovery> {
  const interview = new Interview(answers, host.services);
  const groups = groupParts(host, await findParts(host, interview), interview);
  const chains = new Set(groups.flatMap((group) => group.find(({ chain }) => chain.id !== null)?.chain.id ?? []));
  if (answers.chain !== undefined && chains.size > 1) {
    const message = `--chain: this host has nodes of ${[...chains].join(' and ')}: use --answer SERVICE:chain=ID`;
    throw new AgentError('invalid_config', message);
  }
  // Parts whose grouping is still open may turn out to be one node.
  if (!interview.questions.some(({ id }) => id.endsWith(':part_of'))) refuseSharing(groups, interview);
  const names = new Set([DEFAULT_NODE]);
  const nodes = groups
    .flatMap((group) => describeNode(group, interview) ?? [])
    .map((node) => ({ name: unusedName(node.chainId.slice(0, MAX_NAME), names), ...node }));
  // While a question is open, the rules that follow it have not run.
  if (interview.questions.length === 0) for (const { service } of groups.flat()) interview.noteUnused(service);
  return { nodes, questions: interview.questions, notes: [...host.gaps, ...interview.notes] };
}

/** Nodes are upgraded independently, so two of them cannot share a binary or a data directory. */
function refuseSharing(groups: readonly Group[], interview: Interview): void {
  // The part that runs keeps what is shared.
  const parts = groups.flat().toSorted((one, other) => Number(other.isRunning) - Number(one.isRunning));
  const groupOf = (part: Part): Group | undefined => groups.find((group) => group.includes(part));
  for (const [index, part] of parts.entries()) {
    const earlier = parts.slice(0, index).filter((other) => groupOf(other) !== groupOf(part));
    const { dataDir, installation, service } = part;
    const sameData = earlier.find((other) => dataDir !== null && other.dataDir === dataDir);
    const sameFile = earlier.find((other) => installation && other.installation?.realPath === installation.realPath);
    if (sameData !== undefined) {
      interview.refuse(service, `shares the data directory ${dataDir} with ${sameData.service.name}, a separate node.`);
    } else if (sameFile !== undefined) {
      const shared = `shares ${installation?.realPath} with ${sameFile.service.name}, a separate node`;
      interview.refuse(service, `${shared}, so upgrading one would change both. Give each its own copy.`);
    }
  }
}
