import { Outcome } from '@hoodcloud/contracts/wire/agent-v1';
import { expect, it } from 'vitest';
import { whatRuns } from './mark-node-failed.ts';

const [OLD, NEW] = ['sha256:aa', 'sha256:bb'];
const row = { previous_version: 'v1', previous_installed_checksum: OLD };

it.each([
  ['That left the node on v2.', Outcome.ROLLED_BACK, NEW, NEW],
  ['That left the node down, with v1 installed.', Outcome.FAILED_ROLLBACK, OLD, ''],
  ['That left the node down, with v2 installed.', Outcome.FAILED_ROLLBACK, NEW, ''],
  ['That left the node running v2, with v1 installed.', Outcome.FAILED_ROLLBACK, OLD, NEW],
  ['The node was started on v1 and did not become healthy.', Outcome.COMPLETED, OLD, OLD],
  ['The agent could not read what the node runs now.', Outcome.FAILED_ROLLBACK, '', ''],
])('says: %s', (text, outcome, installedChecksum, runningChecksum) => {
  expect(whatRuns('v2', row, { outcome, installedChecksum, runningChecksum })).toBe(text);
});
