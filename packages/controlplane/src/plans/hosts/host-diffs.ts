import type { ChainProfile } from '@hoodcloud/contracts/files/chain-profile';
import type { ConfigDiffView } from '@hoodcloud/contracts/http/rollout-plan';
import { isSecretVariable } from '@hoodcloud/domain/config/secret-masks';
import { sql } from 'kysely';
import { withoutValues } from '../../config-rendering/masked-render.ts';
import type { Db } from '../../db/database.ts';
import { storableText } from '../../db/storable-json.ts';
import type { RolloutDraft } from '../../rollouts/create/rollout-draft.ts';
import { type AnsweredNode, byFinding } from './host-findings.ts';
import { HOSTS_WITH_DIFFS } from './preflight-commands.ts';

const MOST_DIFF_CHARACTERS = 64 * 1024;
const MOST_FILES = 100;

const REMARKS = {
  shown: 'Compared on the host.',
  withheld: `The host sent no lines. Only the first ${HOSTS_WITH_DIFFS} hosts do, and only for files that may be shown.`,
} as const;

/** A change that a host would make to a file. */
export interface HostDiff {
  readonly node: AnsweredNode['node'];
  readonly path: string;
  /** Null if no lines can be shown. */
  readonly diff: string | null;
}

/**
 * The diffs in the hosts' answers. An agent masks what looks like a secret, but does not know the chain's secret
 * variables, so those are masked here.
 */
export async function hostDiffs(
  db: Db,
  profile: Pick<ChainProfile, 'variables' | 'secret_variables'>,
  { configChanges }: RolloutDraft,
  answered: readonly AnsweredNode[],
): Promise<HostDiff[]> {
  const previews = answered.flatMap(({ node, answer }) =>
    typeof answer === 'string'
      ? []
      : answer.configs.slice(0, MOST_FILES).map(({ path, diff }) => ({ node, path, diff })),
  );
  const withLines = new Set(previews.filter(({ diff }) => diff !== '').map(({ node }) => node.node_id));
  const hosts = await db
    .selectFrom('nodes')
    .select(['id', 'variables'])
    .where('id', '=', sql<string>`any(${[...withLines]}::uuid[])`)
    .execute();
  const variables = new Map(hosts.map(({ id, variables }) => [id, variables as Record<string, string>]));
  return previews.map(({ node, path, diff }) => {
    const named = { node, path: storableText(path, 4096) };
    if (diff === '' || diff.length > MOST_DIFF_CHARACTERS) return { ...named, diff: null };
    const change = configChanges.find((one) => one.path === path);
    const secrets = [profile.variables, variables.get(node.node_id) ?? {}, change?.overrides ?? {}]
      .flatMap((values) => Object.entries(values))
      .filter(([name]) => isSecretVariable(name, profile.secret_variables));
    // A template can encode a secret beyond recognition, and the host's file may hold its earlier value.
    if (secrets.some(([name]) => change?.text.includes(name))) return { ...named, diff: null };
    return { ...named, diff: storableText(withoutValues(diff, secrets)) };
  });
}

/** Only a host knows what its file contains, so its diff replaces the one that the control plane reconstructed. */
export function withHostDiffs(own: readonly ConfigDiffView[], ofHosts: readonly HostDiff[]): ConfigDiffView[] {
  const keyOf = (path: string, { node_id }: HostDiff['node']): string => `${node_id} ${path}`;
  const known = new Map(own.flatMap((view) => view.nodes.map((node) => [keyOf(view.path, node), view] as const)));
  const better = ofHosts.filter(({ node, path, diff }) => diff !== null || !known.has(keyOf(path, node)));
  const replaced = new Set(better.map(({ node, path }) => keyOf(path, node)));
  const kept = own
    .map((view) => ({ ...view, nodes: view.nodes.filter((node) => !replaced.has(keyOf(view.path, node))) }))
    .filter(({ nodes }) => nodes.length > 0);
  const added = better.map(({ node, path, diff }) => {
    const view: Omit<ConfigDiffView, 'nodes'> = {
      path,
      change: 'changed',
      current_checksum: null,
      planned_checksum: null,
      edited_on_host: known.get(keyOf(path, node))?.edited_on_host ?? false,
      diff,
      remark: diff === null ? REMARKS.withheld : REMARKS.shown,
    };
    return [node, view] as const;
  });
  return [...kept, ...byFinding(added)];
}
