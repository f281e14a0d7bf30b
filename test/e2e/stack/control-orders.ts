import { CONTROL_LEGAL_IN, ROLLOUT_CONTROLS, type RolloutControlKind } from '@hoodcloud/domain/state/rollout-control';
import type { RolloutStatus } from '@hoodcloud/domain/state/rollout-status';
import { byRun } from '@hoodcloud/testkit/full-run';
import type { Stack } from './stack.ts';

/** Controls whose name in hoodctl and the API differs from the stored one. */
const NAMES: Readonly<Partial<Record<RolloutControlKind, string>>> = { approve_canary: 'approve' };
const OF_A_NODE: readonly RolloutControlKind[] = ['retry', 'skip'];
/** One dry run out of this many is repeated through hoodctl, which costs a process. */
const COMPARE_EVERY = byRun({ sample: 7, full: 1 });

/** The result of sending a control in a status. */
export interface Ordered {
  readonly control: RolloutControlKind;
  readonly status: RolloutStatus;
  readonly taken: boolean;
  /** The error code, or null if the control was accepted. */
  readonly code: string | null;
}

/** Sends controls through hoodctl and records every result. */
export class ControlOrders {
  readonly seen: Ordered[] = [];
  readonly #stack: Stack;
  #probes = 0;

  constructor(stack: Stack) {
    this.#stack = stack;
  }

  /** Sends a control that must be accepted. @throws HoodctlFailed with the output */
  async order(id: string, control: RolloutControlKind, node?: string): Promise<void> {
    const { status } = await this.#stack.rollout(id);
    await this.#stack.plane.hoodctl.does(...wordsFor(id, control, node), '--reason', 'the test says so');
    this.seen.push({ control, status, taken: true, code: null });
  }

  /**
   * Dry-runs every control through the API, and checks that hoodctl agrees. `start` has no dry run, so it is tried only
   * where it must be rejected.
   */
  async probe(id: string, node: { readonly name: string; readonly id: string }): Promise<Ordered[]> {
    const { status } = await this.#stack.rollout(id);
    const found: Ordered[] = [];
    for (const control of ROLLOUT_CONTROLS) {
      const legalByTable = CONTROL_LEGAL_IN[control].includes(status);
      if (control === 'start' && legalByTable) continue;
      const problem = await this.#stack.plane.hoodctl.post(`${pathFor(id, control, node.id)}?dry_run=true`);
      const taken = problem.status === 200;
      if (!taken && problem.status !== 409) throw new Error(`${control} on ${status}: API ${problem.status}`);
      if (taken && !legalByTable) throw new Error(`${control} was taken by a ${status} rollout`);
      found.push({ control, status, taken, code: problem.reason });

      if (this.#probes++ % COMPARE_EVERY !== 0) continue;
      const dry = control === 'start' ? [] : ['--dry-run'];
      const answer = await this.#stack.plane.hoodctl.run(...wordsFor(id, control, node.name), ...dry);
      if (taken !== (answer.code === 0)) {
        throw new Error(`${control} on ${status}: hoodctl ${answer.code}, API ${problem.status}\n${answer.stderr}`);
      }
      // a pending rollout has no nodes yet: hoodctl says that before it asks
      const named = status === 'pending' && OF_A_NODE.includes(control);
      if (!taken && !named && !answer.stderr.includes(problem.detail)) {
        throw new Error(`${control} on ${status}: hoodctl hides "${problem.detail}":\n${answer.stderr}`);
      }
    }
    this.seen.push(...found);
    return found;
  }
}

function wordsFor(id: string, control: RolloutControlKind, node?: string): string[] {
  const name = NAMES[control] ?? control;
  return ['rollout', name, id, ...(OF_A_NODE.includes(control) ? [node ?? ''] : [])];
}

function pathFor(id: string, control: RolloutControlKind, nodeId: string): string {
  const name = NAMES[control] ?? control;
  return OF_A_NODE.includes(control) ? `/rollouts/${id}/nodes/${nodeId}/${name}` : `/rollouts/${id}/${name}`;
}
