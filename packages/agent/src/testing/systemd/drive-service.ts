import { describeError } from '../../errors/agent-error.ts';
import { FileHashes } from '../../host/file-hash.ts';
import { Systemctl } from '../../runtime/systemd/systemctl.ts';
import { SystemdService } from '../../runtime/systemd/systemd-service.ts';

/**
 * For host tests: calls one method of the service from a new process on a lab host, as a restarted agent would. Takes a
 * `DriveRequest` as a JSON argument and prints a `DriveAnswer` as JSON.
 */
export interface DriveRequest {
  readonly unit: string;
  readonly installPath: string;
  readonly dataDir: string;
  /** The user whose systemd instance runs the unit; null for the system instance. */
  readonly user: string | null;
  readonly method:
    | 'prepare'
    | 'leave'
    | 'requireReady'
    | 'warnings'
    | 'status'
    | 'hold'
    | 'release'
    | 'start'
    | 'stop'
    | 'waitUntilGone'
    | 'logTail';
  /** Timeout of the call, in milliseconds. */
  readonly budgetMs: number;
  readonly stableMs: number;
}

export interface DriveAnswer {
  readonly result?: unknown;
  readonly error?: { readonly code: string; readonly message: string };
}

const order: DriveRequest = JSON.parse(process.argv[2] ?? '');
const service = new SystemdService(order, { systemctl: new Systemctl().forUser(order.user), hashes: new FileHashes() });
console.log(JSON.stringify(await drive()));
process.exit(); // a stop that timed out is still pending and would keep this process alive

async function drive(): Promise<DriveAnswer> {
  try {
    return { result: (await invoke()) ?? null };
  } catch (error) {
    return { error: describeError(error) };
  }
}

function invoke(): Promise<unknown> {
  const signal = AbortSignal.timeout(order.budgetMs);
  switch (order.method) {
    case 'start':
      return service.start({ signal, stableMs: order.stableMs });
    case 'stop':
    case 'waitUntilGone':
      return service[order.method](signal);
    case 'logTail':
      return service.logTail(200);
    default:
      return service[order.method]();
  }
}
