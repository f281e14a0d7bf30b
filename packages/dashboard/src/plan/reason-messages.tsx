import type { ReactNode } from 'react';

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
