import type { Page } from '@hoodcloud/contracts/common/fields';
import { PATHS } from '@hoodcloud/contracts/http/api-paths';
import type { ApprovalView } from '@hoodcloud/contracts/http/approvals';
import type { ChainView, ManifestView } from '@hoodcloud/contracts/http/chains';
import type { EventPage, EventView } from '@hoodcloud/contracts/http/events';
import type { IncidentView } from '@hoodcloud/contracts/http/incidents';
import type { NodeLogs, NodeMetrics } from '@hoodcloud/contracts/http/node-monitoring';
import type {
  FleetSummary,
  NodeDetail,
  NodeListQuery,
  NodeUpgradeView,
  NodeView,
} from '@hoodcloud/contracts/http/nodes';
import type { Overview } from '@hoodcloud/contracts/http/overview';
import type { PolicyView, RolloutOverrides } from '@hoodcloud/contracts/http/policies';
import type {
  RolloutGroupDetail,
  RolloutGroupStatusView,
  RolloutGroupView,
} from '@hoodcloud/contracts/http/rollout-groups';
import type { RolloutMetrics, RolloutTimeline, RolloutTimelineQuery } from '@hoodcloud/contracts/http/rollout-history';
import type {
  RolloutBatchesView,
  RolloutNodeListQuery,
  RolloutNodeLogs,
  RolloutNodeView,
} from '@hoodcloud/contracts/http/rollout-node-views';
import type { SavedPlanDetail, SavedPlanView } from '@hoodcloud/contracts/http/rollout-plans';
import type { RolloutDetail, RolloutView } from '@hoodcloud/contracts/http/rollout-views';
import type { ValidatorListQuery, ValidatorPage } from '@hoodcloud/contracts/http/signing';
import { reportsSigning } from '@hoodcloud/contracts/http/signing-text';
import type { UpcomingUpgradeView, UpgradeSourceView } from '@hoodcloud/contracts/http/upcoming';
import {
  type InfiniteData,
  keepPreviousData,
  type UseQueryResult,
  useInfiniteQuery,
  useQuery,
} from '@tanstack/react-query';
import type { Query } from '../api/api-client.ts';
import { useSession } from '../session/session.tsx';
import { TIMELINE_LENGTH } from './timelines.ts';

/** Server-side filter for the list of nodes. */
export type NodeFilter = Partial<Omit<NodeListQuery, 'limit' | 'cursor' | 'node_id'>>;

/** Server-side filter for the nodes of a rollout. */
export type RolloutNodeFilter = Partial<Omit<RolloutNodeListQuery, 'limit' | 'cursor' | 'node_id'>>;

const PAGE = 200;
/** Data is also refetched periodically, because nothing invalidates it while the event stream is down. */
export const ASK_AGAIN_MS = 30_000;
/** Heartbeats cause no events, so what they report is polled. */
const READINGS_MS = 3_000;
/** Longer lists are not refetched periodically, since that takes one request per page. */
const MOST_PAGES_ASKED_AGAIN = 2;

/** Query key prefixes. Events invalidate queries by these (`live/stale-queries.ts`). */
export const TOPICS = {
  overview: 'overview',
  upcoming: 'upcoming',
  rollouts: 'rollouts',
  rollout: 'rollout',
  rolloutNodes: 'rollout-nodes',
  batches: 'batches',
  events: 'events',
  nodes: 'nodes',
  node: 'node',
  incidents: 'incidents',
  approvals: 'approvals',
  chains: 'chains',
  plans: 'plans',
  policies: 'policies',
  overrides: 'overrides',
  audit: 'audit',
  groups: 'groups',
  group: 'group',
} as const;

export function useOne<Answer>(
  key: readonly string[],
  path: string,
  query: Query = {},
  refetchInterval = ASK_AGAIN_MS,
) {
  const { api } = useSession();
  return useQuery({
    queryKey: [...key, query],
    queryFn: ({ signal }) => api.get<Answer>(path, query, signal),
    refetchInterval,
  });
}

/** A list that loads page by page as it is scrolled. The server applies the filters. */
function usePages<Item>(key: readonly string[], path: string, query: Query) {
  const { api } = useSession();
  return useInfiniteQuery({
    queryKey: [...key, query],
    queryFn: ({ pageParam, signal }) => api.get<Page<Item>>(path, { ...query, limit: PAGE, cursor: pageParam }, signal),
    initialPageParam: null as string | null,
    getNextPageParam: ({ next_cursor }) => next_cursor,
    refetchInterval: ({ state }) => isRefetched(state.data) && ASK_AGAIN_MS,
  });
}

/** Whether a list is short enough to be refetched periodically. */
export function isRefetched(list: InfiniteData<unknown> | undefined): boolean {
  return (list?.pages.length ?? 0) <= MOST_PAGES_ASKED_AGAIN;
}

export type ListResult<Item> = ReturnType<typeof usePages<Item>>;

/** The items loaded so far. */
export function itemsOf<Item>(data: InfiniteData<Page<Item>, unknown> | undefined): Item[] {
  return data?.pages.flatMap(({ items }) => items) ?? [];
}

export const useRollouts = (query: { status?: string | null; chain_profile_id?: string }) =>
  usePages<RolloutView>([TOPICS.rollouts], PATHS.rollouts, query);
export const useRollout = (id: string) => useOne<RolloutDetail>([TOPICS.rollout, id], PATHS.rollout(id));
export const useNodes = (query: NodeFilter) => usePages<NodeView>([TOPICS.nodes], PATHS.nodes, query);
export const useNode = (id: string) => useOne<NodeDetail>([TOPICS.node, id], PATHS.node(id), {}, READINGS_MS);
export const useFleetSummary = (chain: string) =>
  useOne<FleetSummary>([TOPICS.nodes, 'summary'], PATHS.fleetSummary, { chain_profile_id: chain });
export const useNodeUpgrades = (id: string) =>
  useOne<Page<NodeUpgradeView>>([TOPICS.node, id, 'upgrades'], PATHS.nodeUpgrades(id), { limit: 20 });
export const useRolloutNodeLogs = (rolloutId: string, nodeId: string) =>
  useOne<RolloutNodeLogs>([TOPICS.node, nodeId, 'logs', rolloutId], PATHS.rolloutNodeLogs(rolloutId, nodeId));
export const useIncidents = (query: { status?: string | null; node_id?: string }) =>
  usePages<IncidentView>([TOPICS.incidents], PATHS.incidents, query);
export const useOpenIncidents = () =>
  useOne<Page<IncidentView>>([TOPICS.incidents, 'open'], PATHS.incidents, { status: 'open', limit: 100 });
export const useApprovals = () => useOne<{ items: ApprovalView[] }>([TOPICS.approvals], PATHS.approvals);
export const useAudit = (query: Query) => usePages<EventView>([TOPICS.audit], PATHS.audit, query);
export const useChains = () => useOne<{ items: ChainView[] }>([TOPICS.chains], PATHS.chains);
export const useChain = (id: string) => useOne<ChainView>([TOPICS.chains, id], PATHS.chain(id));
export const useManifests = (chain: string) =>
  useOne<{ items: ManifestView[] }>([TOPICS.chains, chain, 'manifests'], PATHS.chainManifests(chain));
export const usePolicies = () => usePages<PolicyView>([TOPICS.policies], PATHS.policies, {});
export const useGroups = () => usePages<RolloutGroupView>([TOPICS.groups], PATHS.groups, {});
export const useGroup = (id: string) => useOne<RolloutGroupDetail>([TOPICS.group, id], PATHS.group(id));
/** @param isStaging staging results cause no events, so they are polled */
export const useGroupStatus = (id: string, isStaging: boolean): UseQueryResult<RolloutGroupStatusView> =>
  useOne([TOPICS.group, id, 'status'], PATHS.groupStatus(id), {}, isStaging ? 2_000 : ASK_AGAIN_MS);
export const useNewestRolloutEvents = (id: string) =>
  useOne<EventPage>([TOPICS.events, id], PATHS.rolloutEvents(id), { newest: true, limit: TIMELINE_LENGTH });
export const useNewestNodeEvents = (id: string) =>
  useOne<EventPage>([TOPICS.events, id], PATHS.events, { node_id: id, newest: true, limit: TIMELINE_LENGTH });

export const useRolloutOverrides = (id: string) =>
  useOne<RolloutOverrides>([TOPICS.overrides, id], PATHS.rolloutOverrides(id));
export const useRolloutBatches = (id: string) =>
  useOne<RolloutBatchesView>([TOPICS.batches, id], PATHS.rolloutBatches(id));
export const useRolloutNodes = (id: string, filter: RolloutNodeFilter) =>
  usePages<RolloutNodeView>([TOPICS.rolloutNodes, id], PATHS.rolloutNodes(id), filter);

export const useUpcoming = (state: string) =>
  usePages<UpcomingUpgradeView>([TOPICS.upcoming], PATHS.upcoming, { state });
export const useUpcomingUpgrade = (id: string) =>
  useOne<UpcomingUpgradeView>([TOPICS.upcoming, id], PATHS.upcomingUpgrade(id));
export const useUpgradeSources = () =>
  useOne<{ items: UpgradeSourceView[] }>([TOPICS.upcoming, 'sources'], PATHS.upgradeSources);

/** Signatures, metrics and logs are not refetched on events, of which a large rollout has many that change nothing here. */
export function useValidators(query: Omit<ValidatorListQuery, 'cursor'>): UseQueryResult<ValidatorPage> {
  const { api } = useSession();
  return useQuery({
    queryKey: ['validators', query],
    queryFn: ({ signal }) => api.get<ValidatorPage>(PATHS.validators, query, signal),
    refetchInterval: ({ state }) => (reportsSigning(state.data?.counts) ? READINGS_MS : 3 * READINGS_MS),
    placeholderData: keepPreviousData,
  });
}
export const useRolloutValidators = (id: string): UseQueryResult<ValidatorPage> =>
  useValidators({ rollout_id: id, limit: 8 });
export const useNodeMetrics = (id: string, minutes: string): UseQueryResult<NodeMetrics> =>
  useOne<NodeMetrics>(['node-metrics', id], PATHS.nodeMetrics(id), { minutes });
export const useNodeLogs = (id: string): UseQueryResult<NodeLogs> =>
  useOne<NodeLogs>(['node-logs', id], PATHS.nodeLogs(id));

/** Also polled, because heights and heartbeats change without an event. */
export const useOverview = (): UseQueryResult<Overview> => useOne([TOPICS.overview], PATHS.overview, {}, 10_000);

/** A node's row in the latest rollout of its chain; null if it is not part of that rollout. */
export function useNewestRowOf(node: NodeView) {
  const { api } = useSession();
  return useQuery({
    queryKey: [TOPICS.rolloutNodes, 'newest-of', node.id],
    queryFn: async ({ signal }) => {
      const newest = { chain_profile_id: node.chain_profile_id, limit: 1 };
      const { items } = await api.get<Page<RolloutView>>(PATHS.rollouts, newest, signal);
      const [rollout] = items;
      if (rollout === undefined) return null;
      const rows = await api.get<Page<RolloutNodeView>>(PATHS.rolloutNodes(rollout.id), { node_id: node.id }, signal);
      const [row] = rows.items;
      return row === undefined ? null : { rollout, row };
    },
  });
}

export const useSavedPlans = (): UseQueryResult<Page<SavedPlanView>> =>
  useOne([TOPICS.plans], PATHS.savedPlans, { limit: 200 });
export const useSavedPlan = (id: string): UseQueryResult<SavedPlanDetail> =>
  useOne([TOPICS.plans, id], PATHS.savedPlan(id));

/** The manifests of a chain. Nothing is fetched until a chain is chosen. */
export function useManifestChoice(chain: string | null) {
  const { api } = useSession();
  return useQuery({
    queryKey: [TOPICS.chains, chain ?? '', 'manifests'],
    queryFn: ({ signal }) => api.get<{ items: ManifestView[] }>(PATHS.chainManifests(chain ?? ''), {}, signal),
    enabled: chain !== null,
  });
}

/** Its key is below that of the batches, so the same events refresh it. */
export function useRolloutTimeline(id: string, query: RolloutTimelineQuery) {
  const { api } = useSession();
  return useQuery({
    queryKey: [TOPICS.batches, id, 'timeline', query],
    queryFn: ({ signal }) => api.get<RolloutTimeline>(PATHS.rolloutTimeline(id), query, signal),
    placeholderData: keepPreviousData,
  });
}

/** Refreshed only periodically: heartbeats cause no events, and a large rollout has many that change no chart. */
export const useRolloutMetrics = (id: string): UseQueryResult<RolloutMetrics> =>
  useOne(['rollout-metrics', id], PATHS.rolloutMetrics(id));
