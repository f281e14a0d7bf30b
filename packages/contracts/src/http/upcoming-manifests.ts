import type { UpcomingUpgradeView } from './upcoming.ts';

export interface ListedManifest {
  readonly upgrade_id: string;
  readonly adopted: boolean;
  readonly node_types: readonly string[];
}

/** Each manifest of an upgrade once, with the node types that it serves. */
export function listedManifests({ manifests }: Pick<UpcomingUpgradeView, 'manifests'>): ListedManifest[] {
  const distinct = new Map(manifests.map(({ upgrade_id, adopted }) => [upgrade_id, adopted]));
  return [...distinct].map(([upgrade_id, adopted]) => ({
    upgrade_id,
    adopted,
    node_types: manifests.filter((one) => one.upgrade_id === upgrade_id).map(({ node_type }) => node_type),
  }));
}

/** Whether an upgrade needs no more preparation, which is also true of one that concerns no node. */
export function isPrepared({ prepared, nodes }: UpcomingUpgradeView): boolean {
  return prepared || nodes.total === 0;
}
