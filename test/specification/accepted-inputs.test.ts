import { ConfigDocument } from '@hoodcloud/agent/config-edits/formats/config-document';
import { readConfigEdit } from '@hoodcloud/agent/upgrade/record/read-config-edits';
import { configEditsSchema, wireConfigEdit } from '@hoodcloud/contracts/files/config-edit';
import { parseYamlFile } from '@hoodcloud/contracts/files/yaml-file';
import { appliedDocumentSchema } from '@hoodcloud/contracts/http/policies';
import {
  freezeSchema,
  storedMaintenanceWindowSchema,
  storedWeeklyWindowSchema,
  timeZoneSchema,
  weeklyWindowSchema,
} from '@hoodcloud/contracts/policies/policy-specs';
import type { ConfigEdit } from '@hoodcloud/contracts/wire/agent-v1';
import { ownWindowHolds, policyWindowHolds } from '@hoodcloud/domain/rollout/gates/time-gates';
import { WEEKDAYS } from '@hoodcloud/domain/time/weekly-window';
import { zoneTime } from '@hoodcloud/domain/time/zone-time';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';

// Whatever a schema accepts, the code that uses it must accept too.

const NOW = Date.UTC(2027, 2, 27);
const LETTERS = [...'ABCDEFGHIJKLMNOPQRSTUVWXYZ'];
const ZONES = [
  ...Intl.supportedValuesOf('timeZone'),
  ...LETTERS.flatMap((one) => LETTERS.map((other) => `${one}${other}T`)),
  ...[
    'utc',
    'pst',
    'europe/berlin',
    'US/Pacific',
    'PST8PDT',
    'Etc/GMT+5',
    'GMT+0',
    'SystemV/PST8',
    'Factory',
    '+01:00',
  ],
].filter((name) => timeZoneSchema.safeParse(name).success);

it('can tell the time in every accepted zone', () => {
  expect(ZONES).toEqual(expect.arrayContaining(['CET', 'GMT', 'utc', 'Asia/Tokyo']));
  for (const zone of ZONES) expect(zoneTime(NOW, zone)).toContain('2027-03-2');
});

it('finds every accepted window open, or knows when it opens', async () => {
  const clock = fc.stringMatching(/^[012]\d:[03]0$/);
  const weekly = fc.array(fc.record({ days: fc.subarray([...WEEKDAYS]), from: clock, to: clock }), { maxLength: 2 });
  const property = fc.property(fc.record({ time_zone: fc.constantFrom(...ZONES), weekly }), (given) => {
    const { success, data } = weeklyWindowSchema.safeParse(given);
    fc.pre(success);
    expect(ownWindowHolds([data], NOW).filter(({ until = 0 }) => until <= NOW)).toEqual([]);
  });
  await fc.assert(property, { seed: 1, numRuns: 40 });
});

it('reads a window that an earlier release stored with PST, and keeps it closed', () => {
  const stored = { time_zone: 'PST', weekly: [{ days: WEEKDAYS, from: '00:00', to: '00:00' }] };
  const holds = [
    ...ownWindowHolds([storedWeeklyWindowSchema.parse(stored)], NOW),
    ...policyWindowHolds(undefined, [{ name: 'a', spec: storedMaintenanceWindowSchema.parse(stored) }], NOW),
  ];
  expect(holds.map(({ reason }) => reason.params.opens)).toEqual(Array(2).fill(expect.stringContaining('PST is not')));
});

it('loads every accepted freeze again', async () => {
  const time = fc.stringMatching(/^(0000-01-01|2027-02-2[89]|9999-12-31)T(00|23):59:59(\.\d{1,6})?(Z|[+-](00|08):00)$/);
  const property = fc.property(time, time, (from, to) => {
    const { success, data } = freezeSchema.safeParse({ from, to, reason: 'x' });
    fc.pre(success);
    expect(freezeSchema.parse(data)).toEqual(data);
  });
  await fc.assert(property, { seed: 1 });
});

it('makes every accepted config edit once, or refuses it with a reason', async () => {
  const files = {
    toml: 'a = [1]\n[b]\na = 1.5\n',
    yaml: '- a: [1]\n- b\n',
    json: '{"a": [1], "b": {}}',
    env: 'a=1\n',
    ini: 'a=1\na=2\n[b]\na=1\n',
  };
  const key = fc.stringMatching(/^(a|b|__proto__|<<|\(|"c\.d"|\[[01]\])(\.(a|length|0x1)|\[0\])?$/);
  const sets = fc.dictionary(key, fc.jsonValue({ maxDepth: 2 }), { maxKeys: 2 });
  const property = fc.property(fc.constantFrom(...Object.entries(files)), sets, async ([format, text], set) => {
    const { success, data } = configEditsSchema.safeParse([{ path: '/a', format, set }]);
    fc.pre(success);
    const { edit } = readConfigEdit(wireConfigEdit(data[0]) as ConfigEdit, 'edit');
    const outcome = await ConfigDocument.parse('/a', edit.format, Buffer.from(text))
      .then((file) => file.edit(edit.keys))
      .catch((error) => error);
    if (outcome instanceof ConfigDocument) expect(outcome.edit(edit.keys).text).toBe(outcome.text);
    else expect(outcome).toMatchObject({ code: 'config_edit_refused' });
  });
  await fc.assert(property, { seed: 1, numRuns: 500 });
});

it('reads the values of an applied document by the schema of its kind', () => {
  const spec = (kind: string, text: string) =>
    parseYamlFile('a.yaml', `{ spec: { ${text} }, name: a, kind: ${kind} }`, appliedDocumentSchema).spec;
  expect(spec('rollout', 'chain_profile_id: a, upgrade_id: 1.10, strategy: rolling')).toMatchObject({
    upgrade_id: '1.10',
  });
  const window = 'time_zone: UTC, min_left_minutes: 1h, weekly: [{ days: [mon], from: 22:00, to: 04:00 }]';
  expect(spec('maintenance_window', window)).toMatchObject({ min_left_minutes: 60 });
});
