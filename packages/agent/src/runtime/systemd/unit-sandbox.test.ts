import { expect, it } from 'vitest';
import { sandboxAssignments } from './unit-sandbox.ts';

it.each([
  ['!/home/u', '-/home/u'],
  ['!~', '-~'],
  ['/srv/a!b', '/srv/a!b'],
])('passes the working directory that systemctl shows as %s to a hook as %s', (shown, written) => {
  const assignments = sandboxAssignments('node.service', `WorkingDirectory=${shown}\n`, 'WorkingDirectory=\n');
  expect(assignments).toEqual([`WorkingDirectory=${written}`]);
});
