import type { ReasonView } from '@hoodcloud/contracts/common/fields';
import type { ForkProgress } from '@hoodcloud/contracts/http/fork';
import { besideFork, nextStep } from '@hoodcloud/contracts/http/view-text';
import { oneLine } from '@hoodcloud/domain/text/printable';

interface WithReasons {
  readonly why: readonly ReasonView[];
  readonly status_reason?: ReasonView | null;
  readonly fork?: ForkProgress | null;
  readonly legal_controls?: readonly string[];
}

/** Renders the waiting reasons and the next step, omitting the reason that is already shown as the status reason. */
export function reasonLines({ why, status_reason: shown = null, legal_controls, fork }: WithReasons): string {
  const lines = besideFork(why, fork)
    .filter(({ sentence }) => sentence !== shown?.sentence)
    .map(({ sentence }) => `${oneLine(sentence)}\n`);
  const next = nextStep(why, legal_controls);
  return lines.join('') + (next === null ? '' : `What to do: ${next}\n`);
}
