import type { ReasonView } from '@hoodcloud/contracts/common/fields';
import { nextStep } from '@hoodcloud/contracts/http/view-text';
import type { ReactNode } from 'react';

const RANK = { info: 0, warning: 1, critical: 2 } as const;

interface WhyProps {
  readonly title: string;
  readonly reasons: readonly ReasonView[];
  /** Those that the rollout accepts now. */
  readonly controls?: readonly string[];
}

/** Shows a list of reasons and the suggested next step. */
export function Why({ title, reasons, controls }: WhyProps) {
  const worst = reasons.reduce(
    (worst, { severity }) => (RANK[severity] > RANK[worst] ? severity : worst),
    'info' as ReasonView['severity'],
  );
  const next = nextStep(reasons, controls);
  return (
    <ReasonMessages title={title} severity={worst} of={[...new Set(reasons.map(({ sentence }) => sentence))]}>
      {next !== null && <div className="next">What to do: {next}</div>}
    </ReasonMessages>
  );
}

/** A titled list of messages. Renders nothing if the list is empty. */
export function ReasonMessages({
  title,
  severity,
  of,
  children,
}: {
  readonly title: string;
  readonly severity: 'info' | 'warning' | 'critical';
  readonly of: readonly string[];
  readonly children?: ReactNode;
}) {
  if (of.length === 0) return null;
  return (
    <div className="why" data-severity={severity}>
      <strong>{title}</strong>
      <ul>
        {of.map((sentence) => (
          <li key={sentence}>{sentence}</li>
        ))}
      </ul>
      {children}
    </div>
  );
}
