import { expect, it } from 'vitest';
import { MACHINE_SCOPE } from './manager-scope.ts';
import { Systemctl } from './systemctl.ts';

const { signal } = new AbortController();

function failingWith(stderr: string): Systemctl {
  const call = async () => ({ code: 1, stdout: '', stderr });
  return Object.assign(new Systemctl({ ...MACHINE_SCOPE, busSocket: null }), { call });
}

it.each([
  'Failed to connect to bus: Connection refused',
  'Failed to start a.service: Transport endpoint is not connected',
  'Warning! D-Bus connection terminated.\nFailed to wait for response: Connection reset by peer',
  'Failed to start a.service: Message recipient disconnected from message bus without replying',
  "Transaction for a.service/start is destructive (reboot.target has 'start' job queued, but 'stop' is included in transaction).",
])('does not blame the unit for "%s"', async (stderr) => {
  const outage = { code: 'systemd_unreachable', message: expect.stringContaining(stderr) };
  await expect(failingWith(stderr).requestStart('a.service', signal)).rejects.toMatchObject(outage);
  await expect(failingWith(stderr).run('stop', 'a.service', signal)).rejects.toMatchObject(outage);
});

it('passes on a refusal that is about the unit', async () => {
  const masked = 'Failed to start a.service: Unit a.service is masked.';
  expect(await failingWith(masked).requestStart('a.service', signal)).toBe(masked);
});
