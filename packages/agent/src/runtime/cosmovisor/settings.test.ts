import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { settingsOf, splitConfigOption, variablesInForce } from './settings.ts';

test.each(['run --cosmovisor-config /c.toml start', 'run start --cosmovisor-config=/c.toml'])(
  '"%s" names a config file',
  (line) => {
    expect(splitConfigOption(line.split(' '))).toEqual({ file: '/c.toml', rest: ['run', 'start'] });
  },
);

test('variables override the keys of a config file, and add none', () => {
  const config = 'daemon_poll_interval = 300000000\ndaemon_shutdown_grace = 0\ncosmovisor_disable_recase = true';
  const variables = variablesInForce({ DAEMON_SHUTDOWN_GRACE: '0.5m', UNSAFE_SKIP_BACKUP: 'true' }, config);
  expect(settingsOf(variables)).toMatchObject({ delayMs: 30_300, keepsCase: true, copiesData: true });
});

test('the delay is the sum of the poll interval and the grace period', async () => {
  const property = fc.property(fc.nat(99), fc.nat(99), fc.nat(999), (m, s, ms) => {
    const { delayMs } = settingsOf({ DAEMON_SHUTDOWN_GRACE: `${m}m${s}s`, DAEMON_POLL_INTERVAL: `${ms}ms` });
    expect(delayMs).toBe(m * 60_000 + s * 1000 + ms);
  });
  await fc.assert(property, { seed: 22 });
});
