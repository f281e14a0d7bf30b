import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Logger } from 'pino';
import { describeError } from '../errors/agent-error.ts';
import type { ClusterApi } from '../runtime/kubernetes/cluster-api.ts';
import { SharedTemplate } from '../runtime/kubernetes/shared-template.ts';
import { podNamesOf } from '../runtime/kubernetes/template-rules.ts';
import { type NamespaceSettings, trustGateway } from './namespace-settings.ts';
import { type NamespaceParts, PodNode } from './pod-node.ts';
import { PREFIX } from './recognize-pod.ts';

const MANAGED = `${PREFIX}managed=true`;
const LOOK_MS = 5_000;

/** Serves each pod of the labelled StatefulSets as a node for as long as the process lives. A problem is logged once. */
export async function runNamespace(api: ClusterApi, settings: NamespaceSettings, log: Logger): Promise<never> {
  const nodes = new Map<string, PodNode>();
  const templates = new Map<string, SharedTemplate>();
  const problems = new Map<string, string>();
  const attempt = async (subject: string, work: () => Promise<void>): Promise<void> => {
    const problem = await work().then(
      () => '',
      (error: unknown) => describeError(error).message,
    );
    if (problem !== '' && problem !== problems.get(subject)) log.error(`${subject}: ${problem}`);
    problems.set(subject, problem);
  };

  async function look(parts: NamespaceParts): Promise<void> {
    const sets = await api.statefulSets(MANAGED);
    for (const set of sets) {
      const name = set.metadata?.name ?? '';
      const template =
        templates.get(name) ?? new SharedTemplate(api, join(settings.stateDir, 'templates', `${name}.json`));
      templates.set(name, template);
      const follow = (pod: string): Promise<void> => {
        const node = nodes.get(pod) ?? new PodNode(parts, pod);
        nodes.set(pod, node);
        return attempt(pod, () => node.follow(set, template));
      };
      await Promise.all(podNamesOf(set).map(follow));
    }
    const wanted = new Set(sets.flatMap(podNamesOf));
    for (const [pod, node] of nodes) if (!wanted.has(pod) && (await node.retire())) nodes.delete(pod);
    if (sets.length === 0) throw new Error(`no StatefulSet has the label ${MANAGED}`);
  }

  for (;;) {
    await attempt(`namespace ${api.namespace}`, async () =>
      look({ api, settings, log, controlPlane: await trustGateway(settings) }),
    );
    await sleep(LOOK_MS);
  }
}
