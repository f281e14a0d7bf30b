import type { V1Pod, V1PodSpec, V1StatefulSet } from '@kubernetes/client-node';
import { RuntimeError } from '../contract/runtime-adapter.ts';
import type { PatchStep } from './cluster-api.ts';
import { containerOf } from './pod-status.ts';

/** The annotation that says who sets the template's image: `agent` or `git`. */
export const TEMPLATE_OWNER = 'hoodcloud.io/template';
const GITOPS_KEY = /^(argocd\.argoproj\.io|(kustomize|helm)\.toolkit\.fluxcd\.io)\//;
const GITOPS_MANAGER = /^(argocd-|kustomize-controller$|helm-controller$)/;

/** One container of one pod of a StatefulSet. */
export interface PodPlace {
  readonly statefulSet: string;
  readonly pod: string;
  readonly container: string;
  /** The pod's other containers that are components. Each is upgraded by itself. */
  readonly otherClients: readonly string[];
}

/**
 * Why the agent leaves the template's image to Git; null if the agent sets it.
 * @param wasReset something has reverted an earlier change of the agent
 */
export function whyGitOwns({ metadata = {} }: V1StatefulSet, wasReset: boolean): string | null {
  const { annotations = {}, labels = {}, managedFields = [] } = metadata;
  const owner = annotations[TEMPLATE_OWNER];
  if (owner !== undefined) return owner === 'agent' ? null : `it has the annotation ${TEMPLATE_OWNER}: ${owner}`;
  const isSynced =
    Object.keys({ ...annotations, ...labels }).some((key) => GITOPS_KEY.test(key)) ||
    managedFields.some(({ manager = '' }) => GITOPS_MANAGER.test(manager));
  if (isSynced) return 'Argo CD or Flux manages it';
  return wasReset ? "something has reverted the agent's change to it" : null;
}

/** @throws RuntimeError `managed_elsewhere` with the line to change */
export function requireOnDelete({ metadata, spec }: V1StatefulSet): void {
  const type = spec?.updateStrategy?.type;
  if (type === 'OnDelete') return;
  throw new RuntimeError(
    'managed_elsewhere',
    `the StatefulSet ${metadata?.name} has the update strategy ${type}, so a new image would restart all its pods without a health check. Set "updateStrategy: { type: OnDelete }" in its spec, which restarts nothing`,
  );
}

/** The names of the pods that the StatefulSet should have. */
export function podNamesOf({ metadata, spec }: V1StatefulSet): string[] {
  const first = spec?.ordinals?.start ?? 0;
  return Array.from({ length: spec?.replicas ?? 1 }, (_, index) => `${metadata?.name}-${first + index}`);
}

export function isOrdered({ spec }: V1StatefulSet): boolean {
  return spec?.podManagementPolicy !== 'Parallel';
}

export function templateImageOf({ spec }: V1StatefulSet, container: string): string {
  return containerOf(spec?.template.spec, container)?.image ?? '';
}

/** Sets the container's image, and that of the init containers and sidecars that have its image `from`. */
export function imagePatch(
  spec: V1PodSpec | undefined,
  at: string,
  { container, otherClients }: PodPlace,
  { from, to }: { readonly from: string | null; readonly to: string },
): PatchStep[] {
  return (['initContainers', 'containers'] as const).flatMap((list) =>
    (spec?.[list] ?? []).flatMap(({ name, image }, index): PatchStep[] => {
      if (name !== container && (image !== from || otherClients.includes(name))) return [];
      const path = `${at}/${list}/${index}/image`;
      return [
        { op: 'test', path, value: image },
        { op: 'replace', path, value: to },
      ];
    }),
  );
}

/** What an operator should know before any upgrade of this pod. @param stopSeconds how long the client may need */
export function warningsAbout(set: V1StatefulSet, pod: V1Pod | null, container: string, stopSeconds: number): string[] {
  const name = set.metadata?.name;
  const template = set.spec?.template.spec;
  const grace = (pod?.spec ?? template)?.terminationGracePeriodSeconds ?? 30;
  const [now, next] = [pod?.spec ?? template, template].map((spec) => containerOf(spec, container));
  const hasOtherCommand = JSON.stringify([now?.command, now?.args]) !== JSON.stringify([next?.command, next?.args]);
  return [
    grace < stopSeconds &&
      `Kubernetes kills the pods of ${name} ${grace} s after a stop, but this client may need ${stopSeconds} s to close its database. Set "terminationGracePeriodSeconds: ${stopSeconds}" in the template; it applies once a pod is recreated.`,
    now?.imagePullPolicy === 'Always' &&
      `The pods of ${name} ask their registry at every start, so a start or a rollback fails while it is down. Set "imagePullPolicy: IfNotPresent" in the template.`,
    hasOtherCommand &&
      `The template of ${name} has other arguments than the running pod. An upgrade that recreates the pod applies them, and a rollback restores only the image.`,
  ].filter((text) => text !== false);
}
