import { readFileSync } from 'node:fs';
import { relative, resolve } from 'node:path';
import { expect, it } from 'vitest';
import { isTest } from './import-rules.ts';
import { sourceFiles } from './read-imports.ts';

const SOURCE = resolve(import.meta.dirname, '../../packages/controlplane/src');

function filesWith(pattern) {
  return sourceFiles(SOURCE)
    .filter((path) => !isTest(path) && pattern.test(readFileSync(path, 'utf8')))
    .map((path) => relative(SOURCE, path))
    .sort();
}

it('only the code that stores and judges heartbeats reads raw health; all else reads conditions', () => {
  expect(filesWith(/application_health|sync_status/).filter((file) => !/^(db|health)\//.test(file))).toEqual([
    'health-checks/check-results.ts',
    'nodes/fleet-summary.ts',
    'nodes/node-conditions.ts',
    'nodes/node-read-model.ts',
    'nodes/node-readings.ts',
    'nodes/node-rotations.ts',
  ]);
});

it('a lasting problem opens its incident through one class; only these events open one themselves', () => {
  expect(filesWith(/await openIncident\(|import \{[^}]*\bopenIncident\b/)).toEqual([
    'auto-upgrades/report-decisions.ts',
    'auto-upgrades/withdraw-rollouts.ts',
    'gateway/sessions/identity-quarantine.ts',
    'health/end-validation.ts',
    'health/upgrade-watch.ts',
    'incidents/lasting-incidents.ts',
    'rollouts/attempt/mark-node-failed.ts',
    'rollouts/attempt/offline-rollback.ts',
    'upcoming-outputs/upgrade-reminders.ts',
  ]);
});
