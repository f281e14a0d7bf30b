import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { PROPERTIES } from '../properties/judge.ts';
import { nameOf } from '../run/scenario.ts';
import { Campaign } from './campaign.ts';
import { loadCatalog, scenarioNamed } from './catalog.ts';
import { EXPECTED_FAILURES } from './expected-failures.ts';
import { allPairs, nextScenario, pairsOf } from './plan.ts';

const catalog = await loadCatalog();
const exploring = (seed, verdicts = []) => new Campaign(catalog, { seed, scenarios: [], explores: true }, verdicts);

function playNext(campaign, result = 'passed') {
  const scenario = campaign.take();
  campaign.finish({ scenario: nameOf(scenario), result, faults: [], lines: [] });
  return scenario;
}

it.each(['1', '2'])('covers nine pairs with four runs (seed %s)', (seed) => {
  const [campaign, pairs] = [exploring(seed), allPairs(catalog)];
  const played = [];
  while (campaign.uncovered.length > 0 && played.length * 9 < pairs.length * 4) played.push(playNext(campaign));
  expect(new Set(played.flatMap(pairsOf))).toEqual(new Set(pairs));
  expect(campaign.uncovered).toEqual([]);
});

it('plays a disturbance that is over before the operation with a patch only', () => {
  const isWith = (name) => (pair) => pair.endsWith(` ${name}`);
  expect(allPairs(catalog).filter(isWith('hasty-failover'))).toEqual(['patch hasty-failover']);
  expect(allPairs(catalog).filter(isWith('failover'))).toHaveLength(catalog.operations.size);
});

it('aims no second disturbance at the nodes of a failover, or at a fork that is called off', () => {
  const drawn = Array.from({ length: 500 }, (_, seed) => nextScenario(catalog, new Set(), String(seed)));
  const hitting = (part) => (strike) => catalog.disturbances.get(strike.disturbance).hits.includes(part);
  const beside = drawn.flatMap(({ strikes }) =>
    strikes.filter(hitting('host')).filter((one) => strikes.some((other) => other !== one && hitting('key')(other))),
  );
  expect(new Set(beside.map(({ target }) => target))).toEqual(new Set(['sentry-1', 'rpc']));
  const calledOff = drawn.filter((one) => /(cancel|pause)@armed/.test(nameOf(one))).flatMap(({ strikes }) => strikes);
  expect(new Set(calledOff.map(({ moment }) => moment))).toEqual(new Set(['before', 'armed']));
});

it('goes on after an interruption as it would have', () => {
  const campaign = exploring('1');
  for (const result of ['passed', 'did not count', 'failed']) playNext(campaign, result);
  expect(exploring('1', campaign.verdicts).take()).toEqual(campaign.take());
});

it('tries a scenario that does not count three times, and then reports it as left', () => {
  const scenarios = ['systemd,patch,good'];
  const campaign = new Campaign(catalog, { seed: '1', scenarios, explores: false }, []);
  for (let tries = 0; tries < 3; tries += 1) playNext(campaign, 'did not count');
  expect([campaign.take(), campaign.uncovered]).toEqual([undefined, scenarios]);
});

it('leaves the pair of a release open that has not reached its node', () => {
  const scenario = 'systemd,patch,loses-key,cancel@check:first';
  const { uncovered } = exploring('1', [{ scenario, result: 'passed', missedRelease: true }]);
  expect(allPairs(catalog).filter((pair) => !uncovered.includes(pair))).toEqual(['patch cancel']);
});

it('reads the name of any scenario back', async () => {
  const readsBack = (seed) => {
    const scenario = nextScenario(catalog, new Set(), seed);
    expect(scenarioNamed(nameOf(scenario), catalog)).toEqual(scenario);
  };
  await fc.assert(fc.property(fc.string(), readsBack), { seed: 1 });
});

it.each([
  ['docker,patch,good', 'the runtime "docker"'],
  ['systemd,patch', 'the release ""'],
  ['systemd,patch,good,reboot@armed:rpc', 'the moment "armed" is not possible here. Choose from: before, swap, check.'],
  ['systemd,patch,good,reboot@before:first', 'the target "first"'],
])('names the wrong part of %s', (name, message) => {
  expect(() => scenarioNamed(name, catalog)).toThrow(message);
});

it('expects only failures that a campaign can see end', () => {
  for (const { faults, sometimes = [], where, shownBy } of EXPECTED_FAILURES) {
    expect(Object.values(PROPERTIES).flatMap(Object.keys)).toEqual(expect.arrayContaining([...faults, ...sometimes]));
    expect(faults).not.toEqual([]);
    expect(nameOf(scenarioNamed(shownBy, catalog))).toMatch(where);
  }
});
