import { fromJson, type JsonValue, toJson } from '@bufbuild/protobuf';
import { CommandResultSchema, CommandSchema } from '@hoodcloud/contracts/wire/agent-v1';
import { pino } from 'pino';
import { adapterFor, checkpointsFor, sharedByAdapters } from '../../components/component-adapters.ts';
import { loadAgentConfig } from '../../config/agent-config.ts';
import { faultPointFromEnvironment } from '../../host/fault-point.ts';
import { Supervisor } from '../../runtime/process/supervisor.ts';
import { SUPERVISE } from '../../runtime/process/supervisor-command.ts';
import { hasStaleReserve, reserveOf } from '../../upgrade/attempt/rollback-reserve.ts';
import { sweepCheckpoints } from '../../upgrade/checkpoint-expiry.ts';
import { AttemptStore } from '../../upgrade/record/attempt-store.ts';
import { UpgradeHandler } from '../../upgrade/upgrade-handler.ts';

/**
 * For host tests and benchmarks: runs the agent's real handler, executor, records and adapters inside a lab host,
 * without the gateway stream. Like the agent, it first finishes any open attempts. It takes an `DrivenUpgrade` as a JSON
 * argument and prints one JSON `CommandResult` per line.
 */
export interface DrivenUpgrade {
  /** The agent's configuration file on this host. */
  readonly configFile: string;
  /** A `Command` of the wire as JSON; null only finishes what is open. */
  readonly command: JsonValue;
}

async function drive({ configFile, command }: DrivenUpgrade): Promise<void> {
  const config = await loadAgentConfig(configFile);
  const shared = sharedByAdapters();
  const components = config.components.map((component) => ({
    binaryName: component.binary_name,
    dataDir: component.data_dir,
    checkpoints: checkpointsFor(config, component),
    runtime: adapterFor(config, component, shared),
  }));
  for (const { runtime } of components) await runtime.prepare();
  const log = pino(pino.destination(2));
  const store = await AttemptStore.open(config.state_dir, (path) => log.error({ path }, 'a record could not be read'));
  const environment = { store, log, faultPoint: faultPointFromEnvironment(process.env), now: Date.now };
  const handler = new UpgradeHandler(environment, components, {
    onProgress: () => undefined,
    onResult: (result) => console.log(JSON.stringify(toJson(CommandResultSchema, result))),
  });
  await handler.resume();
  if (command !== null) await handler.handle(fromJson(CommandSchema, command));
  // The agent does this in the background after each result.
  for (const component of components) {
    await sweepCheckpoints(environment, component);
    if (await hasStaleReserve(store, component, Date.now())) await reserveOf(store, component).release();
  }
}

const [, , first = '', folder = ''] = process.argv;
if (first === SUPERVISE) await Supervisor.run(folder);
else await drive(JSON.parse(first));
