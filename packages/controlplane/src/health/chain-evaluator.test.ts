import { chainHealthSchema } from '@hoodcloud/contracts/files/chain-profile';
import { NO_PROBE } from '@hoodcloud/domain/health/probe-value';
import { describe, expect, it } from 'vitest';
import { compileChainEvaluator, type EvaluatedComponent } from './chain-evaluator.ts';

const rules = {
  healthy_expression: 'metrics.peers > 0',
  synced_expression: 'metrics.catching_up == 0',
  ready_expression: 'metrics.signed > 0',
  height_metric: 'height',
  health_wait_seconds: 60,
  stable_seconds: 10,
  max_restarts: 3,
};
const evaluate = compileChainEvaluator(rules);

function component(metrics: Record<string, number>, overrides: Partial<EvaluatedComponent> = {}): EvaluatedComponent {
  const samples = Object.entries(metrics).map(([name, value]) => ({ name, labels: {}, value }));
  return { binaryName: 'node', active: true, mainPid: 1, metrics: samples, ...overrides };
}

it('asks for the metrics that the expressions and the height need, and no others', () => {
  expect(evaluate.metricNames).toEqual(['catching_up', 'height', 'peers', 'signed']);
});

it.each([
  [{ peers: 3, catching_up: 0, signed: 1, height: 7 }, 'ok', 'synced', 7, true],
  [{ peers: 0, catching_up: 1, signed: 0, height: 7.9 }, 'degraded', 'syncing', 7, false],
  [{}, 'unknown', 'unknown', null, null],
  [{ peers: Number.NaN, height: Number.NaN }, 'degraded', 'unknown', null, null],
  [{ height: -1 }, 'unknown', 'unknown', null, null],
])('evaluates %o', (metrics, application_health, sync_status, height, ready) => {
  expect(evaluate.evaluate([component(metrics)])).toMatchObject({ application_health, sync_status, height, ready });
});

describe('a component that does not run is critical, whatever its last metrics say', () => {
  it.each([{ active: false }, { mainPid: 0 }])('%o', (overrides) => {
    const components = [component({ peers: 3 }), component({}, overrides)];
    expect(evaluate.evaluate(components).application_health).toBe('critical');
  });
});

it('reads the metrics of all components of a node together, and reports their greatest height', () => {
  const components = [component({ peers: 3, height: 5 }), component({ catching_up: 0, height: 9 })];
  expect(evaluate.evaluate(components)).toMatchObject({ application_health: 'ok', sync_status: 'synced', height: 9 });
});

it('tolerates a metric with an unusual name', () => {
  const odd = { name: '__proto__', labels: {}, value: 1 };
  expect(evaluate.evaluate([component({ peers: 1 }, { metrics: [odd] })]).application_health).toBe('unknown');
});

describe('duties of a node', () => {
  const duties = [
    {
      name: 'proposer',
      free_expression: 'metrics.slots_to_next > 32.0',
      wait_seconds_expression: 'metrics.slots_to_next * 12.0',
    },
    { name: 'committee', free_expression: 'metrics.in_committee == 0.0' },
  ];
  const withDuties = compileChainEvaluator({ ...rules, duties });
  const judged = (metrics: Record<string, number>) => withDuties.evaluate([component(metrics)]).duties;

  it('are evaluated from its own metrics, which the agent is asked to send', () => {
    expect(withDuties.metricNames).toEqual(expect.arrayContaining(['in_committee', 'slots_to_next']));
    expect(judged({ slots_to_next: 2, in_committee: 0 })).toEqual([
      { name: 'proposer', free: false, waitSeconds: 24, missing: [] },
      { name: 'committee', free: true, waitSeconds: null, missing: [] },
    ]);
  });

  it('are unknown without the metric, which is named, and absent for a chain without duties', () => {
    expect(judged({ in_committee: 1 })).toEqual([
      { name: 'proposer', free: null, waitSeconds: null, missing: ['slots_to_next'] },
      { name: 'committee', free: false, waitSeconds: null, missing: [] },
    ]);
    expect(evaluate.evaluate([component({})])).not.toHaveProperty('duties');
  });
});

describe('each component is evaluated by its own metrics', () => {
  const WELL = { peers: 3, catching_up: 0, signed: 1, height: 9 };
  const each = (components, by = evaluate) => by.evaluate(components).components.map((one) => one.application_health);

  it('when two export the same names, and the node gets the worse result', () => {
    const components = [component(WELL), component({ ...WELL, peers: 0, height: 5 }, { binaryName: 'b' })];
    expect(each(components)).toEqual(['ok', 'degraded']);
    expect(evaluate.evaluate(components)).toMatchObject({
      application_health: 'degraded',
      components: [{ height: 9 }, { height: 5 }],
    });
  });

  it('so a failing metrics page is not masked by another one, and its password is not stored', () => {
    const components = [component(WELL), component({}, { metricsError: 'http://u:secret@h/m answered 503' })];
    expect(each(components)).toEqual(['ok', 'unknown']);
    expect(evaluate.evaluate(components).error).toBe('http://***@h/m answered 503');
  });

  it('and one without a probe inherits the health of the node', () => {
    expect(each([component(WELL), component({}, { metricsError: NO_PROBE })])).toEqual(['ok', 'ok']);
  });

  it('by its own expressions where the profile gives it some', () => {
    const health = { healthy_expression: 'metrics.keys > 0', synced_expression: 'true' };
    const own = compileChainEvaluator({ ...rules, binaries: [{ name: 'signer', health }] });
    expect(own.metricNames).toContain('keys');
    expect(each([component({ ...WELL, keys: 1 }), component({ keys: 0 }, { binaryName: 'signer' })], own)).toEqual([
      'ok',
      'degraded',
    ]);
  });
});

describe('series are chosen by their labels', () => {
  const heights = Object.entries({ best: 100, finalized: 98, sync_target: 900 });
  const metrics = heights.map(([status, value]) => ({ name: 'block', labels: { status }, value }));
  const by = (more) =>
    compileChainEvaluator({
      ...rules,
      healthy_expression: 'true',
      synced_expression: 'true',
      ready_expression: undefined,
      ...more,
    });

  it('for the height and in expressions, and the agent is asked for the metric', () => {
    const synced_expression = `metrics['block{status="sync_target"}'] - metrics['block{status="best"}'] < 5.0`;
    const selecting = by({ height_metric: 'block{status="best"}', synced_expression });
    expect(selecting.metricNames).toEqual(['block']);
    expect(selecting.evaluate([component({}, { metrics })])).toEqual({
      application_health: 'ok',
      sync_status: 'syncing',
      height: 100,
      ready: null,
    });
  });

  it.each([
    [{ height_metric: 'block' }, 'block matches 3 series, so the profile must select one by its labels'],
    [{ height_metric: 'block{status="head"}' }, 'the metrics page has no series block{status="head"}'],
    [{ height_metric: '', healthy_expression: 'metrics.peers > 0' }, 'the metrics page has no series peers'],
    [{ height_metric: '', healthy_expression: '1 + 1' }, 'healthy_expression does not evaluate to true or false'],
  ])('and an unknown reading has its cause: %j', (more, error) => {
    expect(by(more).evaluate([component({}, { metrics })])).toMatchObject({ height: null, error });
  });

  it('and a name that can never match is refused', () => {
    expect(() => by({ healthy_expression: "metrics['block{best}'] > 0" })).toThrow(/must be a metric name/);
    expect(chainHealthSchema.safeParse({ ...rules, height_metric: 'max(block)' }).error.issues).toMatchObject([
      { path: ['height_metric'] },
    ]);
  });
});

it.each([
  ['lists its keys', { keys: {} }, { application_health: 'ok', sync_status: 'synced', height: null }],
  ['has validators in agent.yaml', { currentTurn: 7n }, { application_health: 'ok' }],
  ['does not answer', { currentTurn: 7n, error: 'refused' }, { application_health: 'unknown', error: 'refused' }],
])('judges a validator client that is alone on its host and %s', (_, signing, expected) => {
  const client = component({}, { metricsError: NO_PROBE, signing: { unit: 'epoch', ...signing } });
  expect(evaluate.evaluate([client])).toMatchObject(expected);
});
