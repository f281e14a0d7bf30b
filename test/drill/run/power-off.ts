import type { Host } from '@hoodcloud/testkit/host-lab/lab-host';

const LATE_START = '/etc/systemd/system/hoodcloud-agent.service.d/late.conf';

/** @returns what boots the host. Its agent then starts late, so its node catches up unseen */
export async function powerOff(host: Host): Promise<() => Promise<void>> {
  await host.writeFile(LATE_START, '[Service]\nExecStartPre=/bin/sleep 25\n');
  await host.kill();
  return async () => {
    await host.boot();
    await host.must('sh', '-c', `rm ${LATE_START} && systemctl daemon-reload`);
  };
}
