import { createHash } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import type { V1Pod } from '@kubernetes/client-node';
import { RuntimeError } from '../contract/runtime-adapter.ts';
import { type PodParts, requirePod } from './pod-parts.ts';
import type { PodImage, PodRecord } from './pod-record.ts';
import { containerStatusOf, isTerminating } from './pod-status.ts';

const POLL_MS = 500;
const CONTAINER = 'pull';
/** More than the backups that are kept, whose images a rollback may start. */
const REMEMBERED = 10;
const SMALL = { cpu: '10m', memory: '32Mi' };

type Pull = PodRecord['pulls'][number];

/**
 * Pulls images to the machine of a pod, by a pod of their own that runs none of their code. That pod stays until the
 * upgrade is over, because the kubelet removes no image that a container refers to.
 */
export class ImagePulls {
  readonly #parts: PodParts;
  #isSwept = false;

  constructor(parts: PodParts) {
    this.#parts = parts;
  }

  /** @throws RuntimeError `image_unknown` | `wrong_platform` | `registry_refused` | `download_failed` */
  async pull(image: PodImage, signal: AbortSignal): Promise<void> {
    const { api } = this.#parts;
    signal.throwIfAborted();
    const name = this.#podName(image);
    await this.#note({ ...image, imageId: '', isKept: true });
    try {
      for (;;) {
        const [node, puller] = await Promise.all([requirePod(this.#parts), api.pod(name)]);
        const { imageID, state } = containerStatusOf(puller, CONTAINER) ?? {};
        if (puller === null) await api.createPod(pullPod(name, node, image));
        else if (puller.spec?.nodeName !== node.spec?.nodeName) await api.evict(puller);
        else if (imageID && !isTerminating(puller))
          return await this.#note({ ...image, imageId: imageID, isKept: true });
        else if (/^(ErrImage|ImagePullBackOff|InvalidImageName)/.test(state?.waiting?.reason ?? ''))
          throw pullError(image, state?.waiting?.message ?? '');
        else if (puller.status?.phase === 'Failed' && !isTerminating(puller))
          throw pullError(image, `the machine refused the pod ${name}: ${puller.status.message}`);
        await sleep(POLL_MS, undefined, { signal });
      }
    } catch (error) {
      await this.discard((digest) => digest === image.digest);
      throw error;
    }
  }

  /** The image, if it has been pulled to the machine on which the pod is now. */
  async find(digest: string): Promise<PodImage | null> {
    const { api, place, record } = this.#parts;
    const { pulls, held } = await record.read();
    const pull = pulls.find((one) => one.digest === digest && one.isKept && one.imageId !== '');
    // After the stop, the pod's start is what shows whether the image is there.
    if (pull === undefined || held) return pull ?? null;
    const [node, puller] = await Promise.all([api.pod(place.pod), api.pod(this.#podName(pull))]);
    return puller !== null && puller.spec?.nodeName === node?.spec?.nodeName ? pull : null;
  }

  /** Never fails for the API server, because an undo must not. `sweep` removes what is left. */
  async discard(isUnneeded: (digest: string) => boolean): Promise<void> {
    await this.#parts.record.change(({ pulls }) => ({
      pulls: pulls.map((one) => (isUnneeded(one.digest) ? { ...one, isKept: false } : one)),
    }));
    this.#isSwept = false;
    await this.sweep().catch(() => undefined);
  }

  /** Removes the pods of discarded pulls. */
  async sweep(): Promise<void> {
    const { api, record } = this.#parts;
    if (this.#isSwept) return;
    for (const pull of (await record.read()).pulls) {
      const puller = pull.isKept ? null : await api.pod(this.#podName(pull));
      if (puller !== null) await api.evict(puller);
    }
    this.#isSwept = true;
  }

  #note(pull: Pull): Promise<void> {
    return this.#parts.record.change(({ pulls }) => ({
      pulls: [pull, ...pulls.filter(({ digest }) => digest !== pull.digest)].slice(0, REMEMBERED),
    }));
  }

  #podName({ digest }: PodImage): string {
    const { pod, container } = this.#parts.place;
    return `${pod}-pull-${createHash('sha256').update(`${container} ${digest}`).digest('hex').slice(0, 8)}x`;
  }
}

/** It passes the `restricted` security standard, and has no volume, token or label of the node. */
function pullPod(name: string, { metadata, spec }: V1Pod, { reference }: PodImage): V1Pod {
  const { nodeName, imagePullSecrets = [], tolerations = [] } = spec ?? {};
  if (!nodeName) throw new RuntimeError('container_not_found', `the pod ${metadata?.name} is not on a machine yet`);
  const owners = metadata?.ownerReferences ?? [];
  return {
    metadata: {
      name,
      labels: { 'app.kubernetes.io/managed-by': 'hoodcloud', 'sidecar.istio.io/inject': 'false' },
      ownerReferences: owners.map(({ apiVersion, kind, name, uid }) => ({ apiVersion, kind, name, uid })),
    },
    spec: {
      nodeName,
      imagePullSecrets,
      tolerations,
      restartPolicy: 'Never',
      automountServiceAccountToken: false,
      terminationGracePeriodSeconds: 1,
      securityContext: { runAsNonRoot: true, runAsUser: 65532, seccompProfile: { type: 'RuntimeDefault' } },
      containers: [
        {
          name: CONTAINER,
          image: reference,
          imagePullPolicy: 'IfNotPresent',
          command: ['/this-pod-only-pulls-the-image'],
          resources: { requests: SMALL, limits: { ...SMALL, cpu: '200m' } },
          securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
        },
      ],
    },
  };
}

const PULL_ERRORS = [
  [/no match for platform|no image found in (manifest list|image index)/i, 'wrong_platform'],
  [/unauthorized|denied|authoriz/i, 'registry_refused'],
  [/not found|manifest unknown/i, 'image_unknown'],
] as const;

function pullError({ reference }: PodImage, said: string): RuntimeError {
  const [, code = 'download_failed'] = PULL_ERRORS.find(([pattern]) => pattern.test(said)) ?? [];
  return new RuntimeError(code, `the kubelet could not pull ${reference}: ${said}`);
}
