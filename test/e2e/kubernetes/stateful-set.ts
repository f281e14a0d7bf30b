export interface SetPlan {
  readonly name: string;
  readonly image: string;
  readonly replicas: number;
  /** Further fields of the container, which is called `node`. */
  readonly container: object;
  /** Where each pod has its claim `data-POD`; absent for pods without one. */
  readonly dataDir?: string;
  /** Further fields of the StatefulSet's spec. */
  readonly spec?: object;
}

/** A StatefulSet as an operator has it before the agent comes. */
export function statefulSet({ name, image, replicas, container, dataDir, spec }: SetPlan): object {
  const labels = { app: name };
  const claim = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } };
  const node = {
    name: 'node',
    image,
    securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
    ...(dataDir && { volumeMounts: [{ name: 'data', mountPath: dataDir }] }),
    ...container,
  };
  const securityContext = { runAsNonRoot: true, runAsUser: 1000, seccompProfile: { type: 'RuntimeDefault' } };
  return {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: { name },
    spec: {
      replicas,
      serviceName: name,
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec: { securityContext, containers: [node] } },
      ...(dataDir && { volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: claim }] }),
      ...spec,
    },
  };
}

export const ON_DELETE = { updateStrategy: { type: 'OnDelete' } };
