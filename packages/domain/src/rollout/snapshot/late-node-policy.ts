/** What happens to nodes that join or reconnect while a rollout runs. */
export const LATE_NODE_POLICIES = ['ignore', 'include'] as const;

export type LateNodePolicy = (typeof LATE_NODE_POLICIES)[number];
