import { Fragment, type ReactNode } from 'react';
import { localTimes } from '../api/local-time.ts';

/** Pairs of name and value; those without a value are omitted, and timestamps become local times. */
export function Facts({ of }: { readonly of: readonly (readonly [string, ReactNode])[] }) {
  return (
    <dl className="facts">
      {of
        .filter(([, value]) => value !== null && value !== undefined && value !== '' && value !== false)
        .map(([name, value]) => (
          <Fragment key={name}>
            <dt>{name}</dt>
            <dd>{typeof value === 'string' ? localTimes(value) : value}</dd>
          </Fragment>
        ))}
    </dl>
  );
}

/** An id, a path or a checksum. */
export function mono(text: string): ReactNode {
  return <span className="mono">{text}</span>;
}
