import type { RolloutPlanView } from '@hoodcloud/contracts/http/rollout-plan';

type PlanBatch = RolloutPlanView['batches'][number];

/** Adjacent batches of the same size, so that thousands of batches take a few lines. */
export interface PlannedRange {
  readonly first: number;
  readonly last: number;
  readonly canary: boolean;
  /** The selector of the batches, if they have one. */
  readonly of: string | null;
  /** Nodes per batch. */
  readonly nodes: number;
  /** The node names of all batches in the range. */
  readonly names: readonly string[];
}

/** Merges similar adjacent batches if there are more than `most`. */
export function plannedRanges(batches: readonly PlanBatch[], most = 12): PlannedRange[] {
  const ranges: PlannedRange[] = [];
  for (const { index, canary, of, nodes } of batches) {
    const names = nodes.map(({ node_name, online }) => (online ? node_name : `${node_name} (offline)`));
    const last = ranges.at(-1);
    if (last && batches.length > most && last.nodes === nodes.length && last.canary === canary && last.of === of) {
      ranges[ranges.length - 1] = { ...last, last: index, names: [...last.names, ...names] };
    } else {
      ranges.push({ first: index, last: index, canary, of, nodes: nodes.length, names });
    }
  }
  return ranges;
}
