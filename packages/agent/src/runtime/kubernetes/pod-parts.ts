import type { V1Pod } from '@kubernetes/client-node';
import { RuntimeError } from '../contract/runtime-adapter.ts';
import type { ClusterApi } from './cluster-api.ts';
import type { PodRecord, RecordFile } from './pod-record.ts';
import type { SharedTemplate } from './shared-template.ts';
import type { PodPlace } from './template-rules.ts';

/** What the pieces of one container's adapter share. */
export interface PodParts {
  readonly api: ClusterApi;
  readonly place: PodPlace;
  readonly template: SharedTemplate;
  readonly record: RecordFile<PodRecord>;
}

/** @throws RuntimeError `container_not_found` */
export async function requirePod({ api, place }: PodParts): Promise<V1Pod> {
  const pod = await api.pod(place.pod);
  if (pod !== null) return pod;
  throw new RuntimeError('container_not_found', `there is no pod ${place.pod} now: try again when it is back`);
}
