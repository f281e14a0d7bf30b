import { lockProcess } from '../../host/process-lock.ts';
import { Supervisor } from './supervisor.ts';

/**
 * The main function of a supervisor process.
 * @param folder the service directory; a second supervisor for the same directory exits immediately
 */
export async function runSupervisor(folder: string): Promise<void> {
  if ((await lockProcess(`supervisor ${folder}`)) === null) return;
  await Supervisor.run(folder, (error) => console.error(new Date().toISOString(), error));
  process.exit(0);
}
