import type { Page } from '@hoodcloud/contracts/common/fields';
import type { IncidentView } from '@hoodcloud/contracts/http/incidents';
import type { NodeView } from '@hoodcloud/contracts/http/nodes';
import type { RolloutNodeView } from '@hoodcloud/contracts/http/rollout-node-views';
import type { RolloutDetail } from '@hoodcloud/contracts/http/rollout-views';
import type { ValidatorPage } from '@hoodcloud/contracts/http/signing';
import type { NodeSaid, RolloutSaid, Said } from './history.ts';

export interface Api {
  readonly url: string;
  readonly metricsUrl: string;
  readonly key: string;
}

/** What the product says now, through fields that every drilled release has. @throws Error if the API does not answer */
export async function listen(api: Api): Promise<Said> {
  const [nodes, incidents, validators, rollout, incidentsInMetrics] = await Promise.all([
    get<Page<NodeView>>(api, '/nodes'),
    get<Page<IncidentView>>(api, '/incidents?status=open'),
    get<ValidatorPage>(api, '/validators'),
    newestRollout(api),
    textAt(api, api.metricsUrl).then(countIncidents, () => null),
  ]);
  return {
    nodes: Object.fromEntries(nodes.items.map((node) => [node.name, nodeSaid(node)])),
    incidents: incidents.items.map(({ id, category, severity, node_name, summary }) => ({
      ...{ id, category, severity, summary },
      node: node_name ?? null,
    })),
    incidentsInMetrics,
    validatorsNotSigning: validators.counts.not_signing,
    rollout,
  };
}

function nodeSaid({ display_state, components, signing, online }: NodeView): NodeSaid {
  if (!online) return { state: 'unknown', version: null, signing: null };
  const version = components.find(({ binary_name }) => binary_name === 'forkd')?.binary_version ?? null;
  return { state: display_state, version, signing: signing?.status ?? null };
}

async function newestRollout(api: Api): Promise<RolloutSaid | null> {
  const { items } = await get<Page<RolloutDetail>>(api, '/rollouts');
  const listed = items.find(({ binary_name }) => binary_name === 'forkd');
  if (listed === undefined) return null;
  const { id } = listed;
  const rows = (await get<Page<RolloutNodeView>>(api, `/rollouts/${id}/nodes`)).items;
  const { status, target_version: version, fork } = await get<RolloutDetail>(api, `/rollouts/${id}`);
  // If the status has changed between the requests, the nodes may be from either side of the change.
  if (status !== listed.status) return newestRollout(api);
  return {
    id,
    version,
    status,
    nodes: Object.fromEntries(rows.map((row) => [row.node_name, shownStatus(row)])),
    readyForFork: fork?.nodes.filter(({ ready }) => ready).map(({ node_name }) => node_name) ?? [],
    forkVerdict: fork?.verdict?.code,
    unharmed: rows
      .filter((row) => row.downtime_ms === 0 || (row.left_stopped && countsNoMiss(row)))
      .map(({ node_name }) => node_name),
    missedNothing: rows.filter(hasMissedNothing).map(({ node_name }) => node_name),
    upToDate: rows.filter((row) => row.status_reason?.code === 'already_at_target').map(({ node_name }) => node_name),
  };
}

function hasMissedNothing(row: RolloutNodeView): boolean {
  return row.status === 'succeeded' && (countsNoMiss(row) || JSON.stringify(row).includes('missed 0 blocks'));
}

function countsNoMiss({ missed }: RolloutNodeView): boolean {
  return missed?.count === 0 && !missed.at_least;
}

function countIncidents(metrics: string): number | null {
  if (!metrics.includes('# TYPE hoodcloud_incidents_open')) return null;
  return [...metrics.matchAll(/^hoodcloud_incidents_open\S* (\d+)/gm)].reduce((sum, line) => sum + Number(line[1]), 0);
}

async function get<T>(api: Api, path: string): Promise<T> {
  return JSON.parse(await textAt(api, `${api.url}/api/v1${path}`));
}

async function textAt({ key }: Api, url: string): Promise<string> {
  const response = await fetch(url, {
    headers: { authorization: `Bearer ${key}` },
    signal: AbortSignal.timeout(10_000),
  });
  const text = await response.text();
  if (!response.ok) throw new Error(`${url} answered ${response.status}: ${text}`);
  return text;
}

function shownStatus({ status, regression, problem, left_stopped }: RolloutNodeView): string {
  if (regression) return 'regressed';
  if (problem) return left_stopped ? 'unwell' : 'in doubt';
  return status;
}
