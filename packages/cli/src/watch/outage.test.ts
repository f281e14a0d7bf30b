import { expect, it } from 'vitest';
import { runAgainst } from '../testing/cli-run.ts';
import { ROLLOUT_ID } from '../testing/sample-views.ts';

const group = (status) => ({ id: ROLLOUT_ID, status, status_reason: null, why: [], components: [] });
const agents = (status) => ({
  items: [
    { host: 'a', nodes: ['a'], version: '1', shipped_version: '1', outdated: false, upgrade: { status, message: '' } },
  ],
});
const WATCHES = [
  [`group status ${ROLLOUT_ID} --watch`, group('running'), group('completed')],
  ['agent upgrade', agents('waiting'), agents('upgraded')],
];

/** The server answers the first request, fails the second, and has finished by the third. */
function interrupted(command, running, finished, failure) {
  const answers = [() => Response.json(running), failure];
  return runAgainst(async () => answers.shift()?.() ?? Response.json(finished), command.split(' '));
}

it.each(WATCHES)('"%s" outlasts a restart of the server', async (command, running, finished) => {
  const { code, out, err } = await interrupted(command, running, finished, () => Promise.reject(new Error('refused')));
  expect(out + err).toMatch(/Cannot reach .* Trying again/);
  expect(code).toBe(0);
});

it.each(WATCHES)('"%s" ends when the server refuses it', async (command, running, finished) => {
  const { code, out, err } = await interrupted(command, running, finished, () => Response.json({}, { status: 403 }));
  expect(out + err).not.toContain('Trying again');
  expect(code).not.toBe(0);
});
