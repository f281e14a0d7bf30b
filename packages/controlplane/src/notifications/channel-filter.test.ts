import { EVENT_KINDS, NOTIFICATION_EVENTS } from '@hoodcloud/contracts/common/event-kinds';
import type { EventView } from '@hoodcloud/contracts/http/events';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { pausedEvent } from '../testing/notifications/paused-event.ts';
import { wants } from './channel-filter.ts';

const paused = pausedEvent({});

describe('without a filter', () => {
  it.each(EVENT_KINDS)(
    '%s is told as the specification says ("Notification Events", waiting for approval, incidents)',
    (kind) => {
      const reported: readonly string[] = NOTIFICATION_EVENTS;
      expect(wants({ type: 'webhook', min_severity: 'info' }, { ...paused, kind, severity: 'critical' })).toBe(
        reported.includes(kind),
      );
    },
  );
});

it('sends a webhook only critical incidents unless incidents are listed', () => {
  const opened = { ...paused, kind: 'incident_opened' } as const;
  expect(wants({ type: 'webhook', min_severity: 'info' }, opened)).toBe(false);
  expect(wants({ type: 'webhook', min_severity: 'info', events: ['incident_opened'] }, opened)).toBe(true);
});

it('sends every kind of event when the filter is "all"', () => {
  for (const kind of EVENT_KINDS)
    expect(wants({ events: 'all', min_severity: 'info' }, { ...paused, kind })).toBe(true);
});

it('sends only events of the listed chains, and none without a chain', () => {
  const filter = { events: 'all', min_severity: 'info', chains: ['testchain'] } as const;
  expect(wants({ ...filter, chains: ['testchain'] }, paused)).toBe(true);
  expect(wants({ ...filter, chains: ['other'] }, paused)).toBe(false);
  expect(wants({ ...filter, chains: ['testchain'] }, { ...paused, chain_profile_id: null })).toBe(false);
});

it('sends events of the minimum severity or higher', () => {
  const reported = (severity: EventView['severity']) =>
    (['info', 'warning', 'critical'] as const).map((min_severity) =>
      wants({ events: 'all', min_severity }, { ...paused, severity }),
    );
  expect(reported('info')).toEqual([true, false, false]);
  expect(reported('warning')).toEqual([true, true, false]);
  expect(reported('critical')).toEqual([true, true, true]);
});

it.each([
  [null, 'proposed', null, true],
  [null, 'ready', null, true],
  [null, 'missed', null, false],
  [null, 'done', null, false],
  ['proposed', 'needs_binary', null, true],
  ['ready', 'staged', null, false],
  ['staged', 'cancelled', 'replaced', true],
  ['ready', 'cancelled', 'superseded', false],
  ['ready', 'missed', null, true],
])('by default, an upgrade that goes from %s to %s (%s) is news for people: %s', (from, to, cancel_cause, news) => {
  const event = { ...paused, kind: 'upcoming_upgrade_changed', data: { from, to, cancel_cause } } as const;
  expect(wants({ type: 'slack', min_severity: 'info' }, event)).toBe(news);
  expect(wants({ type: 'webhook', min_severity: 'info' }, event)).toBe(false);
});

it('weighs the resolution of an incident as the incident', () => {
  const filter = { type: 'discord', events: ['incident_resolved'], min_severity: 'critical' } as const;
  const resolved = { ...paused, kind: 'incident_resolved', severity: 'info' } as const;
  expect(wants(filter, { ...resolved, data: { incident_severity: 'critical' } })).toBe(true);
  expect(wants(filter, { ...resolved, data: { incident_severity: 'warning' } })).toBe(false);
});

it.each(['incident_acknowledged', 'incident_resolved'])('a pager gets %s only for its own incidents', (kind) => {
  const pager = { type: 'pagerduty', min_severity: 'critical' };
  const gets = (data: object) => wants(pager, { kind, severity: 'info', data });
  expect([gets({ incident_severity: 'critical' }), gets({ incident_severity: 'warning' })]).toEqual([true, false]);
  expect(gets({}), 'an event of release 0.1.0, which names no severity').toBe(true);
});

const PEOPLE = ['slack', 'discord', 'telegram', 'email'];
function incident(severity, category = 'version_drift', end = {}) {
  const data = { category, incident_severity: severity, ...end };
  return {
    opened: { ...paused, kind: 'incident_opened', severity, data: { category } },
    resolved: { ...paused, kind: 'incident_resolved', severity: 'info', data },
  };
}

it.each(PEOPLE)('%s gets warning incidents by default', (type) => {
  const gets = (severity) => wants({ type, min_severity: 'info' }, incident(severity).opened);
  expect(['info', 'warning', 'critical'].map(gets)).toEqual([false, true, true]);
});

it('a channel gets the end of exactly those incidents whose opening it gets', async () => {
  const severities = fc.constantFrom('info', 'warning', 'critical');
  const configs = fc.record({
    type: fc.constantFrom(...PEOPLE, 'pagerduty', 'webhook'),
    send_resolved: fc.constant(true),
    events: fc.constantFrom(undefined, 'all', ['incident_opened'], ['rollout_failed']),
    chains: fc.constantFrom(undefined, ['testchain'], ['other']),
    min_severity: severities,
  });
  const categories = fc.constantFrom('version_drift', 'upgrade_not_ready');
  await fc.assert(
    fc.property(configs, severities, categories, (config, severity, category) => {
      const { opened, resolved } = incident(severity, category);
      expect(wants(config, resolved)).toBe(wants(config, opened));
    }),
    { seed: 1, numRuns: 3000 },
  );
});

it.each([{}, { events: ['incident_opened'] }, { events: 'all', min_severity: 'critical' }])(
  'a webhook without send_resolved gets no kind of event that earlier releases did not send it: %j',
  (settings) => {
    const filter = { type: 'webhook', min_severity: 'info', ...settings };
    expect(wants(filter, incident('critical').resolved)).toBe(false);
  },
);

it('reports a replaced incident, except to people who get the next reminder instead', () => {
  const gets = (type, category) =>
    wants(
      { type, min_severity: 'info', send_resolved: true },
      incident('critical', category, { replaced_by: paused.subject_id }).resolved,
    );
  const types = ['slack', 'pagerduty', 'webhook'];
  expect(types.map((type) => gets(type, 'upgrade_not_ready'))).toEqual([false, true, true]);
  expect(types.map((type) => gets(type, 'version_drift'))).toEqual([true, true, true]);
});
