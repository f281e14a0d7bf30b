import { call } from '../../runtime/systemd/systemctl.ts';
import { type Check, ok, warning } from './finding.ts';

const ASK_MS = 10_000;

/** Checks that the clock is synchronized. Certificates and deadlines depend on it, but liveness does not. */
export const checkClock: Check = async () => {
  const synchronized = await isSynchronized();
  if (synchronized === true) return [ok('clock', 'the clock is synchronized by NTP')];
  const found = synchronized === null ? 'the NTP status is unknown' : 'the clock is not synchronized by NTP';
  const todo = 'run chrony or systemd-timesyncd; `hoodctl node show` reports the clock offset';
  return [warning('clock', `${found}; the host's time is ${new Date().toISOString()}`, todo)];
};

/** Null if the host cannot report its NTP status. */
async function isSynchronized(): Promise<boolean | null> {
  try {
    const args = ['show', '--property=NTPSynchronized', '--value'];
    const { code, stdout } = await call('timedatectl', args, AbortSignal.timeout(ASK_MS));
    return code === 0 ? stdout.trim() === 'yes' : null;
  } catch {
    return null; // no systemd on this host
  }
}
