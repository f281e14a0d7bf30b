import { describe, expect, it } from 'vitest';
import { compileHealthExpression } from '../manifests/health-expression.ts';
import { parseProfile } from '../manifests/parse-file.ts';
import { healthProbesOf } from '../manifests/wire-probes.ts';
import { compileChainEvaluator, type EvaluatedComponent } from './chain-evaluator.ts';
import { metricsWanted } from './chain-evaluators.ts';

const PROFILE = `chain_profile_id: eth
node_types: [full]
binaries: [{ name: geth }]
health:
  probes:
    - { rpc: eth_getBlockByNumber, params: [latest, false], values: { height: result.number } }
    - rpc: eth_syncing
      values:
        syncing: { path: result, type: flag }
        highest: { path: result.highestBlock, default: 0 }
  reference: { rpc: eth_blockNumber, height: result, max_lag_blocks: 5 }
  healthy_expression: metrics.peers > 0
  synced_expression: metrics.syncing == 0
  height_metric: height
`;

const profileWith = (from = '', to = '') => parseProfile('profile.yaml', PROFILE.replace(from, to), 'eth').profile;

function evaluate(values: Record<string, number>, facts: Partial<EvaluatedComponent> = {}) {
  const metrics = Object.entries(values).map(([name, value]) => ({ name, labels: {}, value }));
  const component = { binaryName: 'geth', active: true, mainPid: 1, metrics, ...facts };
  return compileChainEvaluator(profileWith().health).evaluate([component]);
}

it("asks an agent for the profile's probes and reference", () => {
  const { health } = profileWith();
  expect(metricsWanted({ health, evaluate: compileChainEvaluator(health) }, 'geth')).toMatchObject({
    metricNames: ['height', 'peers', 'syncing'],
    probes: [
      {
        endpoint: 'rpc',
        paramsJson: '["latest",false]',
        values: [{ name: 'height', path: 'result.number', type: 'number' }],
      },
      { method: 'eth_syncing', values: [{ type: 'flag' }, { fallback: 0 }] },
    ],
    reference: { endpoint: 'reference', method: 'eth_blockNumber', values: [{ path: 'result' }] },
  });
});

it.each([
  ['rpc: eth_syncing', 'get: http://10.0.0.1/status', /:7:\d+: "health.probes.1.get": .*address belongs in agent.yaml/],
  ['rpc: eth_syncing', 'endpoint: rpc', /"health.probes.1": must have either rpc .* or get/],
  ['rpc: eth_getBlockByNumber', 'get: /status', /"health.probes.0.params": requires rpc/],
  ['result.number', 'result..number', /:6:\d+: "health.probes.0.values.height": must be a path/],
  ['highest:', 'height:', /"health.probes.1.values.height": is also the name/],
  ['highest:', 'a-b:', /must be a name of letters/],
  ['type: flag', 'type: bool', /:9:\d+: "health.probes.1.values.syncing.*number.*flag/],
  ['default: 0', 'defualt: 0', /:10:\d+: .*defualt/],
  ['path: result, ', '', /"health.probes.1.values.syncing.path": is required/],
  ['syncing == 0', 'syncing == false', /:13:\d+: "health.synced_expression": metrics.syncing is a number/],
  ['metrics.syncing == 0', "'!metrics.syncing'", /metrics.syncing is a number/],
  ['metrics.syncing == 0', 'metrics.syncing', /metrics.syncing is a number/],
  ['height_metric: height', `height_metric: 'height{a="b"}'`, /the value of a probe has none/],
  ['height_metric: height', '', /"health.reference": requires height_metric/],
  ['health:', 'duties: [{ name: a, beacon: {}, free_expression: "true" }]\nhealth:', /must have either/],
  ['health:', 'duties: [{ name: a, beacon: {} }, { name: b, beacon: {} }]\nhealth:', /that a already checks/],
])('refuses a profile in which %s is %s', (from, to, message) => {
  expect(() => profileWith(from, to)).toThrow(message);
});

describe('what a node must have reported before it is stopped', () => {
  it.each([
    ['metrics.a > 0 && metrics["b{x=\'y\'}"] > 0', ['a', "b{x='y'}"]],
    ['metrics.a > 0 || metrics.b > metrics.a', ['a']],
    ['!(metrics.a > 0 && metrics.b > 0)', []],
    ['has(metrics.a) && metrics.a > metrics.b', ['b']],
    ['"a" in metrics && metrics.a > 0', []],
    ['metrics.a > 0 ? metrics.b > 0 : metrics.c > 0', ['a']],
    ['series.a.all(one, one.value > metrics.b)', ['a']],
  ])('for %s', (expression, required) => {
    expect(compileHealthExpression(expression).required).toEqual(required);
  });

  it('is nothing if the profile says so, or if another component may report it', () => {
    const required = (from?: string, to?: string) => healthProbesOf(profileWith(from, to), 'geth')?.requiredSeries;
    expect(required()).toEqual(['height', 'peers', 'syncing']);
    expect(required('health:', 'health:\n  check_before_stop: false')).toEqual([]);
    expect(required('{ name: geth }', '{ name: geth }, { name: sidecar }')).toEqual([]);
  });
});

it("gives the agent's reason for a missing value, and suspects an old agent where there is none", () => {
  const { error } = evaluate({ peers: 1 }, { valueErrors: { syncing: 'there is no result', highest: 'unused' } });
  expect(error).toBe('there is no result; no height was reported: the agent may be too old for probes');
});

it.each([
  [undefined, 'synced', undefined],
  [90n, 'synced', undefined],
  [105n, 'synced', 5],
  [106n, 'syncing', 6],
])('with its reference at %s, a node at 100 is %s', (referenceHeight, status, behind) => {
  const found = evaluate({ peers: 1, syncing: 0, height: 100 }, { referenceHeight });
  expect([found.sync_status, found.behind]).toEqual([status, behind]);
});

it('shows a failing reference without changing the verdict', () => {
  const found = evaluate({ peers: 1, syncing: 0, height: 100 }, { referenceError: 'answered 429' });
  expect(found).toMatchObject({ application_health: 'ok', sync_status: 'synced', error: 'answered 429' });
});
