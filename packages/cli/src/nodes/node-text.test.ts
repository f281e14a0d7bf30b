import { expect, it } from 'vitest';
import { connectionText } from './node-text.ts';

it('shows a node as connecting in the minute after its join, and as offline after that', () => {
  const node = { online: false, joined_at: '2026-01-01T00:00:00Z', last_heartbeat_at: null };
  const soon = new Date('2026-01-01T00:00:03Z');
  expect(connectionText(node, soon)).toBe('connecting');
  expect(connectionText(node, new Date('2026-01-01T00:01:01Z'))).toBe('offline');
  expect(connectionText({ ...node, last_heartbeat_at: node.joined_at }, soon)).toBe('offline');
  expect(connectionText({ ...node, joined_at: null }, soon)).toBe('offline');
});
