import { expect, test } from 'vitest';
import { whyDown } from './run-intent.ts';

test('does not promise that a node stays down which its service manager would start at boot', () => {
  const intent = { state: 'duplicate_key', detail: 'standby', wasEnabled: true };
  expect(whyDown(intent)).toContain('a reboot may start it');
  for (const safe of [{ isFenced: true }, { wasEnabled: false }])
    expect(whyDown({ ...intent, ...safe })).not.toContain('reboot');
});
