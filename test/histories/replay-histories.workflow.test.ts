import { readdirSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { installTemporalRuntime } from '@hoodcloud/controlplane/temporal/temporal-worker';
import type { WorkflowBundle } from '@hoodcloud/controlplane/temporal/workflow-bundle';
import { cachedWorkflowBundle } from '@hoodcloud/testkit/cached-workflow-bundle';
import { historyFromText, replay } from '@hoodcloud/testkit/workflow-history';
import { beforeAll, expect, it } from 'vitest';
import { GROUP_HISTORY_SCENES } from './group-scenes.ts';
import { HISTORY_SCENES } from './scenes.ts';

const FOLDER = fileURLToPath(new URL('./recorded/', import.meta.url));
const files = readdirSync(FOLDER).filter((name) => name.endsWith('.json'));

const read = (file: string) => historyFromText(readFileSync(`${FOLDER}${file}`, 'utf8'));

let workflowBundle: WorkflowBundle;
let outcomes: string[];
beforeAll(async () => {
  // Otherwise the SDK makes its default runtime, and later files in this process could not install ours.
  installTemporalRuntime(console);
  workflowBundle = await cachedWorkflowBundle();
  outcomes = await replay(workflowBundle, files.map(read));
});

it('there is a recorded history of every scene, of the rollout and of a node', () => {
  for (const scene of Object.keys(HISTORY_SCENES)) {
    const kinds = files.filter((file) => file.startsWith(`${scene}.`)).map((file) => file.split('.').at(-2));
    expect(kinds, scene).toEqual(expect.arrayContaining(['rollout', 'node']));
  }
});

it('there are recorded histories of every scene of a group, one for each component and the end', () => {
  for (const scene of Object.keys(GROUP_HISTORY_SCENES)) {
    const runs = files.filter((file) => file.startsWith(`${scene}.`) && file.endsWith('.group.json'));
    expect(runs.length, scene).toBeGreaterThanOrEqual(3);
  }
});

it.each(files)('replays %s: running workflows of this kind continue under the current code', (file) => {
  expect(outcomes[files.indexOf(file)]).toBe('replayed');
});

it('detects a history that the current code would not produce', async () => {
  const file = files.find((name) => name.startsWith('agent-undid-it.') && name.endsWith('.node.json'));
  const recorded = read(file ?? '');
  for (const event of recorded.history.events ?? []) {
    const type = event.activityTaskScheduledEventAttributes?.activityType;
    if (type) type.name = 'WaitForSomethingElse';
  }
  expect(await replay(workflowBundle, [recorded])).toEqual([expect.stringMatching(/[Nn]ondeterminis/)]);
});
