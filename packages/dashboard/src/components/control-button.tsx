import type { Scope } from '@hoodcloud/contracts/http/scopes';
import { Button } from '@mantine/core';
import { useLive } from '../live/live.tsx';
import { useMay } from '../session/identity.tsx';
import type { Question } from './ask-reason.tsx';
import { useAsk } from './controls.tsx';

/** Opens the confirmation dialog for an action. Disabled while disconnected or if the user lacks the scope. */
export function ControlButton({
  label,
  ariaLabel,
  question,
  scope = 'operate',
  plain = true,
  small = false,
  barred = false,
}: {
  readonly label: string;
  /** When the label alone does not say what it is about. */
  readonly ariaLabel?: string;
  /** Called on click, so that it captures what the user sees at that moment. */
  readonly question: () => Question;
  readonly scope?: Scope;
  readonly plain?: boolean;
  readonly small?: boolean;
  /** Disables the button for a reason that the caller shows next to it. */
  readonly barred?: boolean;
}) {
  const ask = useAsk();
  const may = useMay(scope);
  const { kind } = useLive();
  return (
    <Button
      size={small ? 'compact-sm' : 'sm'}
      variant={plain ? 'default' : 'filled'}
      disabled={kind !== 'live' || !may || barred}
      title={may ? undefined : `Requires the ${scope} scope.`}
      aria-label={ariaLabel}
      onClick={() => ask(question())}
    >
      {label}
    </Button>
  );
}
