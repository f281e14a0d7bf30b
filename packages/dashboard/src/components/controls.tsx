import { createContext, type ReactNode, use, useState } from 'react';
import { AskReason, type Question } from './ask-reason.tsx';

const ControlsContext = createContext<((question: Question) => void) | null>(null);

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
