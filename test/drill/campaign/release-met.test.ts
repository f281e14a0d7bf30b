import { expect, it } from 'vitest';
import { wasReleaseMet } from './release-met.ts';

it.each([
  ['patch,lags,cancel@check:first', 'rpc', 'v1.0.1', true],
  ['patch,lags,cancel@check:first', 'rpc', 'v1.0.9', false],
  ['patch,loses-key,cancel@check:first', 'rpc', 'v1.0.1', false],
  ['patch,loses-key,failover@before:rpc', 'signer', 'v1.0.1', true],
  ['patch,loses-key', 'rpc', 'v1.0.1', true],
  ['patch,refuses-peers,pause@swap:first', 'signer', 'v1.0.1', false],
  ['patch,refuses-peers,pause@swap:first', 'sentry-2', 'v1.0.1', true],
  ['local-rollback,refuses-peers,reboot@swap:validator', 'signer', 'v1.0.1', true],
  ['replaced-fork-release,lags,freeze@armed:rpc', 'rpc', 'v2.0.0', false],
  ['replaced-fork-release,lags,freeze@armed:rpc', 'rpc', 'v2.0.1', true],
])('in %s, where %s has run %s: %s', (scenario, name, release, expected) => {
  const samples = [{ nodes: { [name]: { release, keyFile: name === 'signer' ? 'AA 01' : 'BB 02' } } }];
  const fork = scenario.includes('fork') ? { height: 9, release: 'v2.0.1' } : undefined;
  expect(wasReleaseMet({ scenario: `systemd,${scenario}`, samples, deeds: [], fork, validatorKey: 'AA' })).toBe(
    expected,
  );
});

it.each([
  ['its output: panic: this release crashes', true],
  ['Canceled.', false],
])('a crash that was too brief to be seen shows in "%s": %s', (output, expected) => {
  const scenario = 'systemd,patch,crashes-at-once,cancel@swap:first';
  expect(wasReleaseMet({ scenario, samples: [], deeds: [{ output }] })).toBe(expected);
});
