import type { Scope } from '@hoodcloud/contracts/http/scopes';
import { Button } from '@mantine/core';
import { createContext, type ReactNode, use, useState } from 'react';
import { useLive } from '../live/live.tsx';
import { useMay } from '../session/identity.tsx';
import { AskReason, type Question } from './ask-reason.tsx';

const ControlsContext = createContext<((question: Question) => void) | null>(null);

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

/** Returns a function that opens the confirmation dialog. @throws outside `Orders` */
export function useAsk(): (question: Question) => void {
  const ask = use(ControlsContext);
  if (ask === null) throw new Error('useAsk must be used inside Orders');
  return ask;
}

/** Hosts the single confirmation dialog, so that it stays open when the row that opened it disappears. */
export function Controls({ children }: { readonly children: ReactNode }) {
  const [question, setQuestion] = useState<Question | null>(null);
  return (
    <ControlsContext value={setQuestion}>
      {children}
      <AskReason question={question} onClose={() => setQuestion(null)} />
    </ControlsContext>
  );
}
