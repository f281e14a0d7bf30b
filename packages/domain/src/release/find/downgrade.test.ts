import { expect, it } from 'vitest';
import { findDowngrade } from './compare-versions.ts';

function dated(text: string) {
  const [version = '', at] = text.split(' ');
  return { version, releasedAt: at ? Date.parse(at) : null };
}

it.each([
  ['v1.10.0', 'v1.9.0', 'number'],
  ['v2.0.0', 'v2.0.0-rc1', 'number'],
  ['v2.0.0 2026-01-01', 'v1.9.9 2026-02-01', 'number'],
  ['v1.4.9 2026-10-01', 'v1.5.0 2026-08-01', 'date'],
  ['stable2512 2026-01-01', 'v1.20.0 2025-10-01', 'date'],
  ['nightly-2026-08-21', 'nightly-2026-07-30', 'date'],
  ['2026-08-21', '2026-07-30', 'date'],
  ['v1.4.9 2026-10-01T15:00Z', 'v1.5.1 2026-10-01T14:00Z', undefined],
  ['v1.4.9 2026-10-01', 'v1.5.0', undefined],
  ['v1.5.0 2026-10-01', '1.5.0 2026-08-01', undefined],
  ['main', 'v1.5.0', undefined],
])('from %s to %s is a downgrade by %s', (running, target, by) => {
  expect(findDowngrade(dated(running), dated(target))?.by).toBe(by);
});
