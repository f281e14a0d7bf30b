import { PATHS } from '@hoodcloud/contracts/http/api-paths';
import type { ChainView } from '@hoodcloud/contracts/http/chains';
import { cooldownText, originsText, startApprovalText } from '@hoodcloud/contracts/http/view-text';
import { renderAge } from '@hoodcloud/domain/time/duration-text';
import type { Command } from 'commander';
import type { Act, CommandIo } from '../command/command-io.ts';
import { renderPairs, renderTable } from '../output/table.ts';
import { addChainFileCommands } from './chain-file-commands.ts';

const ORIGINS = { source: 'config directory', stored: 'stored by the control plane' } as const;

/** `hoodctl chain …` */
export function addChainCommands(program: Command, act: Act): void {
  const chain = program.command('chain').description('show configured chains and their status');
  chain.command('list').description('list chains').action(act(list));
  chain.command('show').argument('<chain>', 'the chain').description('show one chain in full').action(act(show));
  addChainFileCommands(chain, act);
}

async function list(io: CommandIo): Promise<void> {
  const { items } = await io.api.get<{ items: ChainView[] }>(PATHS.chains);
  io.answer(items, (chains) => renderChains(chains, io.context.now()));
  if (items.length === 0) io.remark('No chains found. Add CHAIN/profile.yaml to the config directory.');
}

async function show(io: CommandIo, [id = '']: readonly string[]): Promise<void> {
  const chain = await io.api.get<ChainView>(PATHS.chain(id));
  io.answer(chain, (answer) => renderChain(answer, io.context.now()));
}

function renderChains(chains: readonly ChainView[], now: Date): string {
  const rows = chains.map((chain) => [
    chain.chain_profile_id,
    chain.runtime_type,
    `${chain.nodes_online} of ${chain.nodes}`,
    heightOf(chain, now),
    chain.active ? chain.active.type.replace('_', ' ') : undefined,
    chain.manifests,
    chain.problems.length > 0 ? `${chain.problems.length} in its files` : 'none',
    chain.snapshot?.revision || undefined,
    chain.last_error ?? undefined,
  ]);
  const columns = ['chain', 'runtime', 'online', 'height', 'active', 'manifests', 'problems', 'revision', 'last error'];
  return renderTable(columns, rows);
}

function renderChain(chain: ChainView, now: Date): string {
  const { snapshot } = chain;
  const pairs = renderPairs([
    ['Chain', chain.chain_profile_id],
    ['Node types', chain.node_types.join(', ')],
    ['Binaries', chain.binaries.map(({ name }) => name).join(', ')],
    ['Runtime', chain.runtime_type],
    ['Nodes', `${chain.nodes}, ${chain.nodes_online} online`],
    ['Height', heightOf(chain, now)],
    ['Approval', chain.two_person_approval ? 'by someone other than the rollout creator' : 'by any operator'],
    ['Cooldown', cooldownText(chain.trust)],
    ['Origins', originsText(chain.trust)],
    ['Before the first node', startApprovalText(chain.trust)],
    ['Active', chain.active ? `${chain.active.type.replace('_', ' ')} ${chain.active.id}` : undefined],
    ['Manifests', `${chain.manifests}. List them: hoodctl manifest list ${chain.chain_profile_id}`],
    ['Revision', snapshot?.revision ? `${snapshot.revision}, loaded ${renderAge(snapshot.loaded_at, now)}` : undefined],
  ]);
  const files = (snapshot?.files ?? []).map(({ path, origin }) => [path, ORIGINS[origin]]);
  const errors = [...new Set([...chain.problems, ...(snapshot?.errors ?? []), chain.last_error ?? []].flat())];
  const table = files.length > 0 ? `\n${renderTable(['file', 'from'], files)}` : '';
  return pairs + table + errors.map((error) => `✗ ${error}\n`).join('');
}

function heightOf({ best_height, height_confirmed, height_grew_at, halted }: ChainView, now: Date): string | undefined {
  if (best_height === null) return undefined;
  const doubt = height_confirmed === false ? ' (one node, unconfirmed)' : '';
  return `${best_height}${doubt}, advanced ${renderAge(height_grew_at, now)}${halted ? ' (halted)' : ''}`;
}
