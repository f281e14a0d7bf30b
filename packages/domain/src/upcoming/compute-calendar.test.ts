import { describe, expect, it } from 'vitest';
import {
  draftOf,
  factsOf,
  fleetOf,
  manifestOf,
  NOW,
  planned,
  released,
  rolloutOf,
  said,
  storedOf,
} from '../testing/calendar-world.ts';
import type { CalendarFacts } from './calendar-facts.ts';
import { computeCalendar } from './compute-calendar.ts';
import { MISSED_AFTER_MS } from './state-rule.ts';

type Facts = Partial<CalendarFacts>;

/** Evaluates each set of facts in turn, on what the one before stored. */
function after(...steps: Facts[]) {
  let calendar = computeCalendar(factsOf());
  for (const step of steps) calendar = computeCalendar(factsOf({ stored: storedOf(calendar), ...step }));
  return calendar;
}
const lines = (...steps: Facts[]) =>
  after(...steps)
    .entries.map(({ plan, version, height, state, readiness }) => `${plan ?? version}@${height} ${state}: ${readiness}`)
    .sort();
const proposal = (id: number, status: string, more = {}) =>
  said('governance', `proposal/${id}`, { plan: 'v2', height: 100, status, ...more });
const PLAN = { announcements: [planned('v2', 100, { draft: draftOf('b') })] };
const halted = { ...PLAN, bestHeight: 99, fleet: fleetOf({ height: 99 }, { height: 99 }) };
const late = { now: NOW + MISSED_AFTER_MS };

describe('the state of a plan', () => {
  it.each<[string, ...Facts[]]>([
    ['proposed: draft ready to adopt', { announcements: [proposal(1, 'proposed', { draft: draftOf('b') })] }],
    ['needs_binary: no binary yet', { announcements: [planned('v2', 100)] }],
    ['needs_binary: no checksum yet', { announcements: [planned('v2', 100, { draft: draftOf(null) })] }],
    ['scheduled: draft ready to adopt', PLAN],
    ['scheduled: manifest ready, no rollout yet', { manifests: [manifestOf('own')] }],
    ['scheduled: rollout not started', { ...PLAN, rollouts: [rolloutOf([], { status: 'pending', underway: false })] }],
    ['staged: staged on 1 of 2', { ...PLAN, rollouts: [rolloutOf(['staged', 'waiting'])] }],
    ['staged: staged on 2 of 2', { rollouts: [rolloutOf(['staged', 'staged'])] }],
    ['running: upgraded on 1 of 2', { ...halted, rollouts: [rolloutOf(['upgraded', 'upgrading'])] }],
    ['done: upgraded on 2 of 2', PLAN, { ...PLAN, bestHeight: 101, fleet: fleetOf({ height: 101 }, { height: 101 }) }],
    ['scheduled: draft ready to adopt', halted, { ...halted, now: late.now - 1 }],
    ['missed: upgraded on 0 of 2', halted, { ...halted, ...late }],
    [
      'missed: upgraded on 1 of 2',
      halted,
      { ...PLAN, ...late, bestHeight: 120, fleet: fleetOf({ height: 120 }, { height: 99 }) },
    ],
    ['cancelled: withdrawn', { announcements: [proposal(1, 'proposed')], bestHeight: 99 }],
    [
      'scheduled: draft ready to adopt',
      { ...PLAN, rollouts: [rolloutOf(['waiting'], { status: 'canceled', underway: false })] },
    ],
    ['needs_binary: no binary yet', { announcements: [planned('v2', 100, { version: 'v1.0.0' })] }],
  ])('%#: is %s', (line, ...steps) => {
    expect(lines(...steps)).toEqual([`v2@100 ${line}`]);
  });

  it('is not prepared by staging alone, as an upgrade with a deadline is', () => {
    expect(after({ ...PLAN, rollouts: [rolloutOf(['staged', 'staged'])] }).entries[0].prepared).toBe(false);
    const announcements = [said('api', 'due', { version: 'v2.0.0', dueAt: NOW + 1 })];
    const prepared = (...[nodes, more]: Parameters<typeof rolloutOf>) =>
      after({ announcements, rollouts: [rolloutOf(nodes, { plan: null, height: null, ...more })] }).entries[0].prepared;
    expect(prepared(['staged', 'staged'])).toBe(true);
    expect(prepared(['staged', 'waiting'])).toBe(false);
    expect(prepared(['staged'])).toBe(false);
    expect(prepared(['staged', 'staged'], { status: 'paused', underway: false })).toBe(false);
  });

  it('stays done when a node joins that is still syncing', () => {
    const past = { ...PLAN, bestHeight: 101, fleet: fleetOf({ height: 101 }) };
    expect(
      after(PLAN, past, { ...past, ...late, fleet: fleetOf({ height: 101 }, { height: 3 }) }).entries[0].state,
    ).toBe('done');
  });

  it('is done past the height of an upgrade that has neither a plan nor a version', () => {
    const announcements = [said('governance', 'signal/4', { height: 100, currentPlan: true })];
    expect(
      after({ announcements }, { announcements, bestHeight: 101, fleet: fleetOf({ height: 101 }) }).entries[0].state,
    ).toBe('done');
  });
});

describe('merging', () => {
  it('joins a proposal, its plan, the registry, a release, a build, a manifest and a rollout', () => {
    const announcements = [
      proposal(1, 'scheduled'),
      planned('v2', 100),
      said('registry', 'v2', { plan: 'V2', height: 90, version: '2.0.0' }),
      released('v2.0.0'),
      said('api', 'build', { plan: 'v2', draft: draftOf('c') }),
    ];
    const { entries } = after({
      announcements,
      manifests: [manifestOf('own')],
      rollouts: [rolloutOf([], { height: 99 })],
    });
    expect(entries).toMatchObject([
      { height: 100, draft: { source: 'api' }, manifests: [{}], rollouts: [{}], problems: [] },
    ]);
    expect(entries[0].announcements).toHaveLength(5);
  });

  it('keeps competing proposals for one height, and other components, apart', () => {
    const announcements = [
      proposal(1, 'proposed'),
      proposal(2, 'proposed', { plan: 'v3' }),
      released('v2', { binary: 'feeder' }),
    ];
    expect(after({ announcements }).entries).toHaveLength(3);
  });

  it.each(['proposed', 'cancelled'])('takes nothing from a %s proposal that copies the plan', (status) => {
    const copy = proposal(9, status, { draft: draftOf('e'), version: 'v6.6.6' });
    expect(after({ announcements: [planned('v2', 100), copy] }).entries).toMatchObject([
      { state: 'needs_binary', draft: null, version: null },
    ]);
  });

  it('lets the current plan overrule a proposal that passed', () => {
    expect(lines({ announcements: [proposal(1, 'scheduled'), planned('v2', 100, { status: 'cancelled' })] })).toEqual([
      'v2@100 cancelled: withdrawn',
    ]);
    expect(lines({ announcements: [proposal(1, 'scheduled'), planned('v3', 200)] })[0]).toBe(
      'v2@100 cancelled: replaced by another plan',
    );
  });

  it('leaves the rollout with a plan that was moved, and reports the manifest', () => {
    const announcements = [planned('v2', 100, { status: 'cancelled' }), planned('v2', 200)];
    const moved = { announcements, manifests: [manifestOf('own')], rollouts: [rolloutOf(['staged'])] };
    expect(after(PLAN, moved).entries).toMatchObject([
      { height: 100, state: 'cancelled', cancelCause: 'replaced', rollouts: [{ id: 'r1' }] },
      { height: 200, state: 'needs_binary', rollouts: [], manifests: [], problems: [{ code: 'manifest_mismatch' }] },
    ]);
    expect(after(PLAN, moved, { announcements, bestHeight: 300 }).entries[0].cancelCause).toBe('replaced');
  });

  it.each([{ plan: null, height: null }, { plan: 'v-2' }])('does not count a manifest with %j for a fork', (wrong) => {
    const announcements = [planned('v2', 100, { version: 'v2.0.0' })];
    expect(after({ announcements, manifests: [manifestOf('own', wrong)] }).entries).toMatchObject([
      { state: 'needs_binary', problems: [{ code: 'manifest_mismatch' }] },
    ]);
  });

  it('counts an adopted manifest only while it matches the draft and nobody wrote one', () => {
    const adopted = manifestOf('adopted', { adopted: true, checksums: [`sha256:${'b'.repeat(64)}`] });
    const ids = (facts: Facts) =>
      after(facts).entries.flatMap(({ manifests }) => manifests.map(({ upgradeId }) => upgradeId));
    expect(ids({ ...PLAN, manifests: [adopted] })).toEqual(['adopted']);
    expect(ids({ ...PLAN, manifests: [adopted, manifestOf('own')] })).toEqual(['own']);
    expect(ids({ announcements: [planned('v2', 100, { draft: draftOf('c') })], manifests: [adopted] })).toEqual([]);
    expect(ids({ manifests: [adopted] })).toEqual([]);
  });

  it('keeps the entry of a release that turns out to be a fork, without its dismissal', () => {
    const [entry] = storedOf(after({ announcements: [released('v2.0.0')] }));
    const announcements = [released('v2.0.0'), planned('v2', 100, { version: 'v2.0.0' })];
    expect(after({ announcements, stored: [{ ...entry, dismissedBy: 'key:ann' }] }).entries).toMatchObject([
      { previous: { id: entry.id }, state: 'scheduled', dismissedBy: null },
    ]);
  });

  it('brings a dismissed proposal back when it passes', () => {
    const voting = { announcements: [proposal(1, 'proposed')] };
    const stored = storedOf(after(voting)).map((entry) => ({ ...entry, dismissedBy: 'key:ann' }));
    expect(lines({ ...voting, stored })).toEqual(['v2@100 cancelled: dismissed']);
    expect(lines({ ...voting, stored }, PLAN)).toEqual(['v2@100 scheduled: draft ready to adopt']);
  });

  it('replaces an upgrade that is announced again for another height, and keeps its rollout out of the new one', () => {
    const at = (height: number) => [said('api', 'build', { plan: 'v2', height })];
    const [{ id }] = storedOf(after({ announcements: at(100) }));
    const moved = after(
      { announcements: at(100) },
      { announcements: at(200), rollouts: [rolloutOf([], { upcomingId: id })] },
    );
    expect(moved).toMatchObject({
      entries: [{ previous: null, rollouts: [] }],
      abandoned: [{ entry: { id }, cause: 'replaced' }],
    });
  });

  it('keeps a staged fork when its source is switched off', () => {
    const rollouts = [rolloutOf(['staged', 'staged'], { upcomingId: storedOf(after(PLAN))[0].id })];
    expect(lines(PLAN, { rollouts }, { rollouts })).toEqual(['v2@100 staged: staged on 2 of 2']);
  });
});

describe('a draft', () => {
  const url = 'https://example.org/noded';
  const draft = (facts: Facts) => after(facts).entries[0].draft;
  const bare = planned('v2', 100, { version: 'v2.0.0', draft: draftOf(null, url) });
  const acceptedHashes = [{ url, checksum: `sha256:${'d'.repeat(64)}`, acceptedBy: 'key:ann' }];

  it('is completed by an accepted hash, and has changed if another is published later', () => {
    expect(draft({ announcements: [bare], acceptedHashes })).toMatchObject({
      problems: [],
      changed: false,
      files: [{ acceptedBy: 'key:ann' }],
    });
    expect(draft({ announcements: [{ ...bare, draft: draftOf('b', url) }], acceptedHashes }).changed).toBe(true);
  });

  it('comes from a lesser source only for the same version', () => {
    const registry = (version: string) =>
      said('registry', 'v2', { plan: 'v2', height: 100, version, draft: draftOf('b') });
    expect(draft({ announcements: [bare, registry('2.0.0')] }).source).toBe('registry');
    expect(draft({ announcements: [bare, registry('2.0.1')] }).source).toBe('governance');
  });

  it('cannot be used when sources disagree on a checksum, or its plan has no height', () => {
    const announcements = [{ ...bare, draft: draftOf('b', url) }, released('v2.0.0', { draft: draftOf('c', url) })];
    expect(draft({ announcements }).problems).toMatchObject([{ code: 'checksum_disputed', stops: true }]);
    expect(lines({ announcements: [said('api', 'build', { plan: 'v2', draft: draftOf('b') })] })).toEqual([
      'v2@null proposed: binary known, no height yet',
    ]);
  });

  it('reports a platform of the fleet that it lacks', () => {
    expect(after({ ...PLAN, fleet: fleetOf({ platform: 'linux/arm64' }) }).entries[0].problems).toMatchObject([
      { code: 'platform_missing' },
    ]);
  });
});

describe('releases and schedules without a fork', () => {
  const versions = (facts: Facts) => after(facts).entries.map(({ version }) => version);
  const announcements = ['v0.9.0', 'v1.0.0', 'v1.0.1', 'v1.0.2', 'v1.1.0', 'v1.2.0', 'v2.0.0', 'v2.0.1-rc1'].map(
    (version) => released(version),
  );

  it('lists the newest patch of the running line and the newest release of each major version', () => {
    expect(versions({ announcements })).toEqual(['v1.0.2', 'v1.2.0', 'v2.0.0', 'v2.0.1-rc1']);
    expect(versions({ announcements, fleet: fleetOf({ version: null }) })).toEqual(['v2.0.0', 'v2.0.1-rc1']);
  });

  it('closes a listed release when a newer one with a binary comes, unless it is being rolled out', () => {
    const [one, two] = [released('v1.0.1'), released('v1.0.2')];
    const first = (facts: Facts) => lines({ announcements: [one] }, facts)[0];
    const rollouts = [rolloutOf(['upgrading'], { plan: null, height: null, version: '1.0.1', stage: false })];
    expect(first({ announcements: [one, two] })).toBe('v1.0.1@null cancelled: superseded by a newer release');
    expect(first({ announcements: [one, { ...two, draft: null }] })).toBe('v1.0.1@null ready: draft ready to adopt');
    expect(first({ announcements: [one, two], rollouts })).toBe('1.0.1@null running: upgraded on 0 of 2');
  });

  it('leaves out past forks, and manifests and rollouts that have no date', () => {
    const old = [said('registry', 'v1', { plan: 'v1', height: 10 })];
    const undated = { plan: null, height: null };
    expect(lines({ announcements: old, fleet: fleetOf({ height: 3 }) })).toEqual([]);
    expect(lines({ announcements: old, bestHeight: null, fleet: [] })).toEqual([]);
    expect(lines({ manifests: [manifestOf('own', undated)], rollouts: [rolloutOf([], undated)] })).toEqual([]);
  });

  it('misses a deadline unless the fleet runs the version by then', () => {
    const due = { announcements: [said('api', 'fork', { version: 'v2.0.0', dueAt: NOW })], ...late };
    expect(lines(due)).toEqual(['v2.0.0@null missed: upgraded on 0 of 2']);
    expect(lines({ ...due, fleet: fleetOf({ version: '2.0.1' }) })).toEqual(['v2.0.0@null done: upgraded on 1 of 1']);
  });

  it('follows a rollout that has a start time, for its own nodes', () => {
    const timed = { plan: null, height: null, stage: false, startAt: NOW + 1 };
    const waiting = { rollouts: [rolloutOf(['waiting'], timed)] };
    const ended = (status: string, progress: string) => ({
      rollouts: [rolloutOf([progress], { ...timed, status, underway: false })],
    });
    expect(after(waiting).entries).toMatchObject([
      { state: 'ready', readiness: 'rollout scheduled', dueAt: NOW + 1, prepared: true },
    ]);
    expect(lines(waiting, ended('completed', 'upgraded'))).toEqual(['v2.0.0@null done: upgraded on 1 of 1']);
    expect(lines(waiting, ended('failed', 'failed'))).toEqual(['v2.0.0@null missed: upgraded on 0 of 1']);
    expect(after(waiting, ended('canceled', 'waiting'))).toMatchObject({
      entries: [],
      abandoned: [{ cause: 'withdrawn' }],
    });
  });
});

it("lists two spellings of a release once, by the client's version scheme", () => {
  const announcements = [released('v29.1.0'), released('v29.1')];
  const schemes = { [factsOf().defaultBinary]: { two_numbers_from: 22 } };
  expect(computeCalendar(factsOf({ announcements, schemes })).entries).toHaveLength(1);
});
