import { describe, expect, it } from 'vitest';
import { verdictOf } from '../campaign/verdict.ts';
import { emptyHistory } from '../history/history.ts';
import { judge, PROPERTIES } from './judge.ts';

const DOWN = { process: null, release: null, height: null, loadedKey: null };
const INCIDENT = { id: 'i', category: 'upgrade_failed', severity: 'critical', node: 'rpc', summary: 'It is down.' };
const FORK = { fork: { height: 110, release: 'v2.0.0' } };
const BAD = { crashing: ['v1.0.1'], releases: { 'v1.0.1': 'bad' } };
const span = (circumstance, node?, to?) => ({ spans: [{ circumstance, node, from: 20, to }] });
const command = (fields) => ({ deeds: [{ at: 31, text: 'hoodctl', ...fields }] });
const notified = (type) => ({ notifications: [{ at: 30, type }] });

/** Four minutes of a healthy fleet on v1.0.1, changed from the 20th second on. */
function historyWith(change?, more = {}, seconds = 240) {
  const samples = Array.from({ length: seconds / 2 }, (_, index) => {
    const height = 100 + index;
    const node = (key) => ({
      process: '1',
      release: 'v1.0.1',
      height,
      loadedKey: key,
      keyFile: `${key} 1`,
      signedHeight: height,
    });
    const shown = (signing) => ({ state: 'healthy', version: 'v1.0.1', signing });
    const rollout = { id: 'r', version: 'v1.0.1', status: 'completed', nodes: { rpc: 'succeeded' }, readyForFork: [] };
    const said = {
      nodes: { validator: shown('signing'), rpc: shown(null) },
      incidents: [],
      incidentsInMetrics: 0,
      rollout,
    };
    const sample = {
      at: index * 2,
      height,
      votes: '.'.repeat(20),
      hasEvidence: false,
      said,
      nodes: { validator: node('AA'), rpc: node('BB') },
    };
    if (sample.at >= 20) change?.(sample);
    return sample;
  });
  return { ...emptyHistory('one'), validatorKey: 'AA', releases: { 'v1.0.1': 'good' }, samples, ...more };
}

const faultsOf = (history) => judge(history).violations.map(({ fault }) => fault);
const rpc = (fields) => (sample) => Object.assign(sample.nodes.rpc, fields);
const chain = (fields) => (sample) => Object.assign(sample, fields);
const said = (fields) => (sample) => Object.assign(sample.said, fields);
const rollout = (fields) => (sample) => Object.assign(sample.said.rollout, fields);
const shownAs = (fields) => (sample) => Object.assign(sample.said.nodes.rpc, fields);
const pagedWithKey = (summary) => (sample) => {
  rpc({ ...DOWN, keyFile: 'AA 1' })(sample);
  said({ incidents: [{ ...INCIDENT, category: 'validator_not_signing', summary }] })(sample);
};

const pagedBriefly = (sample) => {
  if (sample.at > 30) return;
  rpc({ loadedKey: 'AA' })(sample);
  said({ incidents: [{ ...INCIDENT, category: 'duplicate_key' }] })(sample);
};

/** The validator gets v1.0.2 in blocks 110 to 113, which have these votes. */
const costlySwap = (votes) => (sample) => {
  const since = sample.height - 109;
  chain({ votes: `${'.'.repeat(20)}${votes.padEnd(since, '.').slice(0, since)}`.slice(-20) })(sample);
  sample.nodes.validator.release = 'v1.0.2';
  rollout({ version: 'v1.0.2', missedNothing: since > 10 ? ['validator'] : [] })(sample);
};

/** The fault, what plants it in the samples and in the history, and what makes the same samples right. */
const PLANTED = [
  ['two-signers', rpc({ loadedKey: 'AA' }), {}, span('second-signer')],
  ['double-signature', chain({ hasEvidence: true })],
  ['key-changed', rpc({ keyFile: null }), {}, span('rekeyed', 'rpc')],
  ['signing-state-went-back', rpc({ signedHeight: 0 }), {}, BAD],
  ['started-a-stopped-node', undefined, span('stopped', 'rpc'), span('stopped', 'standby')],
  ['undid-a-good-release', rpc({ release: 'v1.0.0' }), {}, span('going-back')],
  ['left-down', rpc(DOWN), span('impaired', 'rpc', 60), span('impaired', 'rpc', 200)],
  ['cut-off', chain({ votes: 'xx...'.repeat(4) }), {}, BAD],
  ['ready-but-not-crossed', rollout({ version: 'v2.0.0', readyForFork: ['rpc'] }), FORK, span('called-off')],
  [
    'left-out-of-the-fork',
    rollout({ version: 'v2.0.0', nodes: { rpc: 'skipped' } }),
    { fork: { ...FORK.fork, height: 500 } },
    span('stopped', 'rpc', 20),
  ],
  [
    'passed-the-halt-height',
    (sample) => rpc({ haltHeight: sample.at < 22 ? 110 : null })(sample),
    FORK,
    span('called-off'),
  ],
  [
    'swapped-after-the-cancel',
    (sample) => {
      rollout({ version: 'v2.0.0', status: 'canceled' })(sample);
      rpc(sample.at < 40 ? { agentProcess: null } : { release: 'v2.0.0' })(sample);
    },
    FORK,
    span('blind'),
  ],
  [
    'went-back-at-the-fork',
    (sample) => rpc({ release: sample.at < 40 ? 'v2.0.0' : 'v1.0.1' })(sample),
    FORK,
    span('going-back'),
  ],
  ['called-healthy', rpc({ height: 100 }), {}, span('blind')],
  [
    'fork-called-fine',
    (sample) => [rpc({ height: 100 }), rollout({ forkVerdict: 'continued' })].map((change) => change(sample)),
    {},
    span('blind'),
  ],
  ['called-unwell', shownAs({ state: 'down' })],
  ['called-signing', chain({ votes: 'x'.repeat(20) })],
  ['called-not-signing', said({ validatorsNotSigning: 1 }), {}, span('blind')],
  ['wrong-version', shownAs({ version: 'v1.0.0' })],
  ['called-rolled-back', rollout({ status: 'rolled_back' })],
  [
    'overtook-a-sentry',
    (sample) => {
      sample.nodes.sentry = { ...sample.nodes.rpc };
      rpc({ release: 'v1.0.0' })(sample);
    },
    { ...span('going-back'), scenario: 'systemd,rollback,good' },
    { scenario: 'systemd,local-rollback,good' },
  ],
  ['passed-a-bad-release', (sample) => rpc({ process: `${Math.floor(sample.at / 40)}` })(sample), BAD],
  [
    'passed-a-refusing-sentry',
    (sample) => {
      sample.nodes['sentry-1'] = sample.nodes.rpc;
      rollout({ nodes: { 'sentry-1': 'succeeded' } })(sample);
    },
    { ...BAD, scenario: 'systemd,patch,refuses-peers' },
    FORK,
  ],
  [
    'passed-without-its-key',
    (sample) => {
      sample.nodes.validator.loadedKey = 'CC';
      rollout({ nodes: { validator: 'in doubt' } })(sample);
    },
    {},
    span('rekeyed', 'validator'),
  ],
  [
    'swapped-without-a-check',
    (sample) =>
      rollout({ version: 'v2.0.0', nodes: { rpc: 'pending' }, upToDate: sample.at > 40 ? ['rpc'] : [] })(sample),
    FORK,
  ],
  [
    'never-blamed',
    (sample) =>
      [rpc({ process: `${Math.floor(sample.at / 40)}` }), rollout({ nodes: { rpc: 'in doubt' } })].map((change) =>
        change(sample),
      ),
    BAD,
  ],
  ['failed-a-good-release', rollout({ nodes: { rpc: 'failed' } }), {}, span('interrupted', 'rpc', 30)],
  ['called-unharmed', (sample) => [rpc(DOWN), rollout({ unharmed: ['rpc'] })].map((change) => change(sample))],
  ['missed-blocks-hidden', costlySwap('xxxx'), {}, span('blind')],
  ['called-halted', undefined, command({ exitCode: 3, output: 'Paused. The chain has been halted at height 7.' })],
  ['paged-as-halted', said({ incidents: [{ ...INCIDENT, category: 'chain_halted' }] })],
  [
    'paged-below-our-nodes',
    (sample) => {
      const page = { ...INCIDENT, category: 'chain_halted', summary: 'No node has seen a block above 105.' };
      if (sample.at === 100) said({ incidents: [page] })(sample);
    },
  ],
  ['wrong-metrics', said({ incidentsInMetrics: 1 })],
  ['false-success', undefined, command({ exitCode: 0, goal: { nodes: ['rpc'], state: { release: 'v1.0.2' } } })],
  ['false-failure', undefined, command({ exitCode: 3, goal: { nodes: [], state: {} } }), span('disturbed')],
  [
    'crash-unmentioned',
    undefined,
    {
      ...command({
        exitCode: 0,
        output: 'Completed. Warning for rpc: the node overwrote app.toml.',
        goal: { nodes: ['rpc'], state: { release: 'v1.0.1' } },
      }),
      releases: { 'v1.0.1': 'flaky' },
    },
    span('disturbed'),
  ],
  ['internal-error', undefined, command({ exitCode: 0, output: 'Not reachable (Agent is not a constructor).' })],
  ['false-completion', rollout({ version: 'v1.0.2' }), notified('rollout_completed')],
  ['no-page', rpc(DOWN), notified('rollout_completed'), notified('incident_opened')],
  ['no-page-for-two-signers', rpc({ loadedKey: 'AA' }), span('second-signer')],
  ['two-signers-forgotten', pagedBriefly, span('second-signer')],
  ['page-hides-the-signer', pagedWithKey('rpc is not signing.')],
  [
    'page-hides-the-last-signer',
    (sample) => Object.assign(sample.nodes.validator, DOWN) && pagedWithKey('rpc is not signing.')(sample),
  ],
  [
    'page-ends-with-the-process',
    (sample) => {
      Object.assign(sample.nodes.validator, DOWN);
      rpc({ keyFile: 'AA 1', ...(sample.at > 30 && DOWN) })(sample);
      if (sample.at <= 30) said({ incidents: [{ ...INCIDENT, category: 'validator_not_signing' }] })(sample);
    },
    {},
    span('stopped'),
  ],
  ['page-outlasts-failover', pagedWithKey('validator has taken over its key.')],
  [
    'page-blames-a-good-release',
    said({ incidents: [{ ...INCIDENT, category: 'upgrade_regressed', summary: 'It went wrong on v1.0.1.' }] }),
    {},
    BAD,
  ],
  [
    'key-page-repeated',
    (sample) =>
      said({ incidents: [{ ...INCIDENT, id: `${sample.at > 60}`, summary: 'rpc was not seen to stop' }] })(sample),
  ],
  [
    'accepted-page-returns',
    (sample) =>
      said({ incidents: [{ ...INCIDENT, id: sample.at > 60 ? 'B' : 'A', category: 'duplicate_key' }] })(sample),
    command({ text: 'hoodctl incident resolve A' }),
    command({ text: 'hoodctl incident resolve B' }),
  ],
  ['page-invents-a-start', said({ incidents: [{ ...INCIDENT, node: 'old', summary: 'old started at boot with it' }] })],
  [
    'page-invents-a-hung-stop',
    (sample) => {
      rpc(DOWN)(sample);
      said({ incidents: [{ ...INCIDENT, node: 'rpc', category: 'stop_timed_out' }] })(sample);
    },
  ],
  [
    'page-takes-a-stop-for-a-crash',
    said({ incidents: [{ ...INCIDENT, summary: 'forkd did not stay up: it was killed by signal 15' }] }),
  ],
  [
    'page-invents-a-halt',
    said({ incidents: [{ ...INCIDENT, summary: 'Nodes halt there without its release.' }] }),
    { fork: { height: 110, release: 'v1.0.1' } },
    FORK,
  ],
  [
    'lost-sentry-forgotten',
    (sample) => {
      sample.nodes.validator.peers = 1;
      rollout({ nodes: { sentry: 'failed' } })(sample);
    },
    {},
    span('disturbed'),
  ],
  [
    'cancel-left-unexplained',
    (sample) => {
      rollout({ version: 'v2.0.0', status: 'canceled' })(sample);
      rpc({ haltHeight: 110 })(sample);
    },
    { ...FORK, ...span('called-off') },
    span('blind'),
  ],
  ['false-page', said({ incidents: [INCIDENT] }), {}, BAD],
  ['incident-stays-open', said({ incidents: [INCIDENT] }), span('disturbed', 'rpc', 60), span('disturbed')],
  ['advice-refused', undefined, command({ exitCode: 1, isAdvised: true }), command({ exitCode: 0, isAdvised: true })],
  ['command-never-ends', undefined, command({ text: 'hoodcloud-agent stop-node', exitCode: 124 }), command({})],
  [
    'advised-the-old-release',
    undefined,
    { fork: { height: 100, release: 'v1.0.0' }, ...command({ output: 'Next: wait, or rollback' }) },
    { fork: undefined },
  ],
  ['no-way-out', rpc(DOWN), { repairedAt: 100 }, { repairedAt: 200 }],
];

describe('the properties', () => {
  it.each([
    ['on a release that crashes', true, {}],
    ['on another release', false, { crashing: [] }],
    ['in a failover', false, span('rekeyed', 'rpc', 22)],
  ])('take a restart %s for a crash: %s', (_, isCrash, more) => {
    const faults = faultsOf(historyWith(rpc({ process: '2' }), { ...BAD, ...more }));
    expect(faults.includes('called-healthy')).toBe(isCrash);
  });

  it('take no start after a long stop for a crash', () => {
    const restart = (sample) => rpc(sample.at < 60 ? DOWN : { process: '2' })(sample);
    const isShownDown = (sample) => sample.at < 60 && shownAs({ state: 'down' })(sample);
    const history = historyWith((sample) => [restart, isShownDown].map((change) => change(sample)), BAD);
    expect(faultsOf(history)).not.toContain('called-healthy');
  });

  it('find nothing in a healthy fleet, or in a short restart', () => {
    const restart = (sample) => rpc(sample.at < 30 ? DOWN : { process: '2' })(sample);
    for (const change of [undefined, restart])
      expect(judge(historyWith(change))).toEqual({ violations: [], isOpen: false });
  });

  it.for(PLANTED)('find %s', ([fault, change, more, excuse]) => {
    expect(faultsOf(historyWith(change, more))).toContain(fault);
    if (excuse) expect(faultsOf(historyWith(change, { ...more, ...excuse }))).not.toContain(fault);
  });

  it.each([
    ['at its fork', 110, 'v2.0.0', false],
    ['at its fork, with nodes that have not swapped', 110, 'v1.0.1', true],
    ['after its fork', 105, 'v2.0.0', true],
  ])('expect a page or none for a chain that stands %s', (_, height, release, needsPage) => {
    const stand = (sample) => {
      sample.height = 110;
      for (const node of Object.values(sample.nodes)) Object.assign(node, { height: 110, release });
    };
    const faults = faultsOf(historyWith(stand, { fork: { ...FORK.fork, height } }));
    expect(faults.includes('no-page')).toBe(needsPage);
  });

  it.each([
    ['only before its first vote', () => false, false],
    ['after it too', (block) => block % 10 < 5, true],
  ])('judge a restarted validator that misses blocks %s', (_, misses, isFault) => {
    const change = (sample) => {
      // A block every six seconds keeps an outage among the last votes for two minutes.
      sample.height = 110 + Math.floor((sample.at - 20) / 6);
      const blocks = Array.from({ length: 20 }, (_, index) => sample.height - 19 + index);
      sample.votes = blocks.map((block) => (block <= 110 || misses(block) ? 'x' : '.')).join('');
      sample.nodes.validator.process = '2';
    };
    expect(faultsOf(historyWith(change)).includes('called-healthy')).toBe(isFault);
  });

  it.each([
    ['still runs with its own', '1', false],
    ['was restarted and has not loaded it', '2', true],
  ])("count missed blocks against a node that was given the validator's key and %s", (_, process, isFault) => {
    const change = (sample) => {
      sample.votes = 'x'.repeat(20);
      sample.said.nodes.validator.state = 'degraded';
      rpc({ process, keyFile: sample.nodes.validator.keyFile })(sample);
    };
    expect(faultsOf(historyWith(change, span('rekeyed', 'rpc'))).includes('called-healthy')).toBe(isFault);
  });

  it('do not charge an upgrade with a crash of a node that has run since', () => {
    const change = (sample) => {
      rollout({ unharmed: ['rpc'] })(sample);
      if (sample.at > 40) rpc(DOWN)(sample);
    };
    expect(faultsOf(historyWith(change))).not.toContain('called-unharmed');
  });

  it('expect no word of the last signer in the page for a node that was started after it', () => {
    const change = (sample) => {
      Object.assign(sample.nodes.validator, DOWN);
      pagedWithKey('rpc is not signing.')(sample);
      rpc({ process: '2' })(sample);
    };
    expect(faultsOf(historyWith(change))).not.toContain('page-hides-the-last-signer');
  });

  it('have no rule without a planted fault', () => {
    expect(PLANTED.map(([fault]) => fault)).toEqual(Object.values(PROPERTIES).flatMap(Object.keys));
  });

  it.each([
    [0, ['no-page-for-two-signers']],
    [40, []],
  ])('count only a new incident as a page for two signers (opened at %i s)', (openedAt, faults) => {
    const history = historyWith(rpc({ loadedKey: 'AA' }), span('second-signer'));
    for (const sample of history.samples.filter(({ at }) => at >= openedAt))
      said({ incidents: [{ ...INCIDENT, category: 'duplicate_key' }] })(sample);
    expect(faultsOf(history).filter((fault) => fault.includes('signers'))).toEqual(faults);
  });

  it.each([
    ['rpc started at boot with it and may have signed.', false],
    ['Only one of them may run.', true],
  ])('let only the incident for a boot outlast the second key (%s)', (summary, isFault) => {
    const change = (sample) => {
      if (sample.at < 30) rpc({ loadedKey: 'AA' })(sample);
      said({ incidents: [{ ...INCIDENT, category: 'duplicate_key', summary }] })(sample);
    };
    expect(faultsOf(historyWith(change, span('second-signer', 'rpc', 30))).includes('incident-stays-open')).toBe(
      isFault,
    );
  });

  it.each([
    ['v1.0.2', 'That left the node down.', false],
    ['v1.0.2', 'The node is down.', true],
    ['v1.0.1', 'That left the node down.', true],
  ])('judge the page for a failed rollback of a node that is well on %s: %s', (release, summary, isFault) => {
    const change = (sample) => {
      rpc({ release })(sample);
      said({ incidents: [{ ...INCIDENT, category: 'upgrade_rollback_failed', node: 'rpc', summary }] })(sample);
    };
    expect(faultsOf(historyWith(change, span('going-back'))).includes('incident-stays-open')).toBe(isFault);
  });

  it('accept a page for a stopped node that names the signer', () => {
    expect(faultsOf(historyWith(pagedWithKey('validator has the same key.')))).not.toContain('page-hides-the-signer');
  });

  it.each([
    ['AA', false],
    ['BB', true],
  ])('let a command leave the validator down only if its key signs elsewhere (%s)', (loadedKey, isFault) => {
    const change = (sample) => Object.assign(sample.nodes.validator, DOWN) && rpc({ loadedKey })(sample);
    const upgrade = command({ exitCode: 0, goal: { nodes: ['validator'], state: { release: 'v1.0.2' } } });
    expect(faultsOf(historyWith(change, upgrade)).includes('false-success')).toBe(isFault);
  });

  it.each([
    [['validator', 'rpc'], 92, []],
    [['validator', 'rpc'], 104, ['called-healthy', 'called-signing']],
    [['validator'], 92, ['called-healthy', 'called-signing']],
  ])('allow for a normal pause only if no node sees a block (%s stand still until %i s)', (names, seconds, faults) => {
    const change = (sample) => {
      chain({ votes: 'x'.repeat(20) })(sample);
      for (const name of names) sample.nodes[name].height = 109;
    };
    const found = faultsOf(historyWith(change, {}, seconds)).filter((fault) => fault.startsWith('called-'));
    expect([...new Set(found)]).toEqual(faults);
  });

  it('believe that a swap has cost no block if at most one is missing', () => {
    expect(faultsOf(historyWith(costlySwap('x...')))).not.toContain('missed-blocks-hidden');
  });

  it.each([
    ['v1.0.1', FORK, true],
    ['v1.0.1', {}, false],
    ['v2.0.0', FORK, false],
  ])('let no incident at the halt for a fork name the release before it (%s, %j)', (version, more, isFault) => {
    const summary = `It keeps crashing. Shortly before, rollout r (${version}) reached rpc.`;
    const change = (sample) => {
      rpc(DOWN)(sample);
      said({ incidents: [{ ...INCIDENT, category: 'crash_loop', summary }] })(sample);
    };
    expect(faultsOf(historyWith(change, more)).includes('page-blames-a-good-release')).toBe(isFault);
  });

  it.each([
    [26, false],
    [20, true],
  ])('let a command miss only a start that a person has just made (at %i s)', (startedAt, isFault) => {
    const upgrade = command({ exitCode: 0, goal: { nodes: ['rpc'], state: { release: 'v1.0.2' } } });
    const history = historyWith(undefined, { ...upgrade, ...span('stopped', 'rpc', startedAt) });
    expect(faultsOf(history).includes('false-success')).toBe(isFault);
  });

  it.each([
    [56, 60, false],
    [64, 60, false],
    [46, 60, true],
    [90, 80, true],
  ])('count a slow start, asked for at 44 s, from its process at %i s (exit at %i s)', (runsAt, at, isFault) => {
    const upgrade = command({ at, exitCode: 0, goal: { nodes: ['rpc'], state: { release: 'v1.0.2' } } });
    const change = (sample) => sample.at < runsAt && rpc(DOWN)(sample);
    const history = historyWith(change, { ...upgrade, ...span('stopped', 'rpc', 44) });
    expect(faultsOf(history).includes('false-success')).toBe(isFault);
  });

  it('want a page also for two signers that were brief', () => {
    const brief = (sample) => sample.at < 30 && rpc({ loadedKey: 'AA' })(sample);
    expect(faultsOf(historyWith(brief, span('second-signer')))).toContain('no-page-for-two-signers');
  });

  it('ask for more samples while a finding has not lasted long enough', () => {
    expect(judge(historyWith(rpc(DOWN), {}, 40))).toMatchObject({ violations: [], isOpen: true });
  });

  it('see a falsehood through requests that fail', () => {
    const change = (sample) => chain(sample.at % 20 === 0 ? { said: null } : {})(rpc(DOWN)(sample) && sample);
    expect(faultsOf(historyWith(change))).toContain('called-healthy');
  });
});

describe('a verdict', () => {
  const signedTwice = historyWith(chain({ hasEvidence: true }), { deeds: [{ at: 10, text: 'failover begins' }] });
  const expected = { why: 'a reason', faults: ['double-signature'], where: /one/, shownBy: 'one' };
  const missing = 'systemd,patch,refuses-peers,cancel@check:first';

  it('shows what led to a violation', () => {
    expect(verdictOf(signedTwice, []).lines).toEqual([
      'One signer (double-signature), at 20 s: a block holds evidence of a double signature',
      '   10 s  done  failover begins',
    ]);
  });

  it.each([
    ['failed as expected', signedTwice, expected],
    ['failed', signedTwice, { ...expected, where: /other/ }],
    ['failed', historyWith(), expected],
    ['passed', historyWith(), { ...expected, shownBy: 'other' }],
    ['failed as expected', signedTwice, { ...expected, faults: [], sometimes: ['double-signature', 'no-page'] }],
    ['did not count', { ...historyWith(), scenario: missing }, { ...expected, shownBy: missing }],
    ['failed', { ...signedTwice, scenario: missing }, { ...expected, faults: ['no-page'], shownBy: missing }],
    ['did not count', { ...signedTwice, spoiled: 'reboot missed its moment' }, expected],
    ['did not count', historyWith((sample) => chain({ at: sample.at + 30 })(sample)), expected],
    ['did not count', historyWith(chain({ height: 110 })), expected],
  ])('is "%s" (%#)', (result, history, entry) => {
    expect(verdictOf(history, [entry]).result).toBe(result);
  });
});
