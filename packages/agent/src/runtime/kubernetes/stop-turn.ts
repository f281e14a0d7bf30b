import { setTimeout as sleep } from 'node:timers/promises';
import type { Purpose } from '@hoodcloud/domain/guards/guard-table';
import { type LockWait, RuntimeError } from '../contract/runtime-adapter.ts';
import { type PodParts, requirePod } from './pod-parts.ts';
import type { PodImage } from './pod-record.ts';
import { containerStatusOf, digestOf } from './pod-status.ts';
import { troubledSibling, unreadyPredecessor } from './sibling-pods.ts';
import { requireOnDelete, TEMPLATE_OWNER, templateImageOf } from './template-rules.ts';

const POLL_MS = 1_000;

export interface PlannedStop {
  readonly image: PodImage;
  readonly purpose: Purpose;
}

type Turn = { readonly method: 'evict' | 'in_place' } | { readonly waitsFor: string };

/** What to commit so that the template names the image. */
export function gitAdvice({ place }: PodParts, { reference }: PodImage, why: string): string {
  return `in Git, set "image: ${reference}" for the container ${place.container} of the StatefulSet ${place.statefulSet}. The agent does not change that template, because ${why}`;
}

/**
 * Waits, while the node still runs, until its pod may be stopped, and records how. An upgrade evicts the pod, so that
 * it is recreated from the template. Where the template or the controller cannot be waited for, only the container is
 * replaced.
 * @throws RuntimeError `not_settled` after the longest wait
 */
export async function awaitTurn(parts: PodParts, stop: PlannedStop, { longestMs, onWait }: LockWait): Promise<void> {
  const until = performance.now() + longestMs;
  parts.template.upgrading.add(parts.place.pod);
  // From here on, the template is not taken back under this pod.
  await parts.record.change({ method: 'in_place' });
  for (;;) {
    const turn = await lookForTurn(parts, stop);
    if ('method' in turn) return parts.record.change(turn);
    if (performance.now() >= until) {
      throw new RuntimeError(
        'not_settled',
        `${parts.place.pod} was not stopped: ${turn.waitsFor}. Then retry this node`,
      );
    }
    onWait(`waiting: ${turn.waitsFor}`);
    await sleep(POLL_MS);
  }
}

async function lookForTurn(parts: PodParts, { image, purpose }: PlannedStop): Promise<Turn> {
  const { api, place, template } = parts;
  if (purpose === 'fork') {
    // The node has halted, so nothing may delay it. A template that stays behind is reported on the node.
    await template.propose(place, image, Date.now()).catch(() => undefined);
    return { method: 'in_place' };
  }
  const [set, pod] = await Promise.all([api.statefulSet(place.statefulSet), requirePod(parts)]);
  requireOnDelete(set);
  const whyGit = await template.whyGitOwns(set);
  const isNamed = digestOf(templateImageOf(set, place.container)) === image.digest;
  if (whyGit !== null && !isNamed && purpose === 'upgrade') return { waitsFor: gitAdvice(parts, image, whyGit) };
  if ((template.turn ?? place.pod) !== place.pod) return { waitsFor: `${template.turn} is upgraded first` };

  template.turn = place.pod;
  const mayEvict = place.otherClients.length === 0 && (whyGit === null || isNamed);
  const unready = mayEvict ? await unreadyPredecessor(parts, set) : null;
  const sibling = purpose === 'upgrade' ? ((await troubledSibling(parts, set, image.digest)) ?? unready) : null;
  const obstacle = sibling ?? (await api.evict(pod, { dryRun: true }));
  // Stopping a node that is down disrupts nothing, and the release may be its fix.
  if (obstacle !== null && containerStatusOf(pod, place.container)?.state?.running) {
    template.turn = null;
    return { waitsFor: obstacle.replace(/\.$/, '') };
  }
  const named = await template.propose(place, image, Date.now());
  if (named === 'settling') return { waitsFor: `the template of ${place.statefulSet} must keep the new image` };
  if (named !== 'named' && purpose === 'upgrade') {
    template.turn = null;
    const advice = gitAdvice(parts, image, 'something has reverted its change');
    if (named === 'left_to_git') return { waitsFor: advice };
    throw new RuntimeError('managed_elsewhere', `${advice}. Also set the annotation ${TEMPLATE_OWNER} to git`);
  }
  return { method: mayEvict && named === 'named' && (obstacle ?? unready) === null ? 'evict' : 'in_place' };
}
