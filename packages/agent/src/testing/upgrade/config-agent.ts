import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { create, type MessageInitShape } from '@bufbuild/protobuf';
import {
  ArtifactKind,
  type CommandResult,
  CommandSchema,
  CommandType,
  Operation,
  UpgradePayloadSchema,
} from '@hoodcloud/contracts/wire/agent-v1';
import { pino } from 'pino';
import { Checkpoints } from '../../checkpoint/checkpoints.ts';
import type { FaultPoint } from '../../host/fault-point.ts';
import { checksumOf } from '../../host/file-hash.ts';
import { followService } from '../../lifecycle/keep-down.ts';
import type { KeyWatch, ManagedService } from '../../lifecycle/managed-service.ts';
import type { RunEnvironment } from '../../upgrade/attempt/attempt-run.ts';
import type { HostDifference, MomentWait } from '../../upgrade/executor/action.ts';
import { checkUpgrade, type UpgradeFindings } from '../../upgrade/preflight/check-upgrade.ts';
import { AttemptStore } from '../../upgrade/record/attempt-store.ts';
import { serviceOf } from '../../upgrade/record/service-of.ts';
import { StagedCommands } from '../../upgrade/staging/staged-commands.ts';
import { Staging } from '../../upgrade/staging/staging.ts';
import { UpgradeHandler } from '../../upgrade/upgrade-handler.ts';
import { NEVER } from '../chain-data.ts';
import { FakeHost } from '../fake/fake-host.ts';
import { type BeforeCall, FakeRuntime } from '../fake/fake-runtime.ts';

export type Fields = Omit<Exclude<MessageInitShape<typeof UpgradePayloadSchema>, { $typeName: string }>, '$typeName'>;

const URL = 'https://releases/new';

/** A running node on a fake host, and an agent that is started again for every command. */
export class ConfigAgent {
  readonly host = new FakeHost(checksumOf('old binary'));
  readonly target = this.host.publish(URL, 'new binary');
  readonly differences: HostDifference[] = [];
  momentWait: MomentWait | null = null;
  clockAheadMs = 0;
  beforeCall: BeforeCall | undefined;
  keys: KeyWatch | undefined;
  firstContact: (() => Promise<boolean>) | undefined;
  watchDuring: RunEnvironment['watchDuring'];
  readonly #folder: string;
  #commands = 0;

  private constructor(folder: string) {
    this.#folder = folder;
  }

  /** @param configs by path, below `/etc` */
  static async create(configs: Readonly<Record<string, string>>): Promise<ConfigAgent> {
    const agent = new ConfigAgent(await mkdtemp(join(tmpdir(), 'hoodcloud-configs-')));
    for (const [path, content] of Object.entries(configs)) agent.host.configs.set(path, content);
    agent.host.wanted = true;
    agent.host.spawn();
    agent.host.journal.length = 0;
    return agent;
  }

  async send(operation: Operation, fields: Fields, faultPoint?: FaultPoint): Promise<CommandResult | undefined> {
    const { handler, results } = await this.#start(faultPoint);
    const artifact = { kind: ArtifactKind.FILE, url: URL, checksum: this.target };
    const upgrade = { attemptId: 'first', operation, binaryName: 'node', artifact, ...fields };
    const commandId = `command-${this.#commands++}`;
    const type = fields.hooks?.length ? CommandType.UPGRADE_WITH_HOOKS : CommandType.UPGRADE;
    await handler.handle(create(CommandSchema, { commandId, type, expiresInMs: 60_000, upgrade }));
    return results.at(-1);
  }

  /** What a plan shows for this host. */
  async plan(fields: Fields): Promise<UpgradeFindings> {
    const { handler, environment } = await this.#start();
    const artifact = { kind: ArtifactKind.FILE, url: URL, checksum: this.target };
    const upgrade = { attemptId: 'plan', operation: Operation.UPGRADE, binaryName: 'node', artifact, ...fields };
    return checkUpgrade(environment, handler.component('node'), create(UpgradePayloadSchema, upgrade), NEVER);
  }

  /** Abandons the command at a fault point, as a killed agent does, and then starts the agent again. */
  async crashAt(point: string, operation: Operation, fields: Fields): Promise<CommandResult | undefined> {
    await this.dieAt(point, operation, fields);
    return this.resume();
  }

  async dieAt(point: string, operation: Operation, fields: Fields): Promise<void> {
    await new Promise<void>((died, failed) => {
      const die: FaultPoint = (reached) => (reached === point ? new Promise(() => died()) : Promise.resolve());
      this.send(operation, fields, die).then(() => failed(new Error(`${point} was never reached`)), failed);
    });
  }

  /** Starts the agent, and lets it finish what was interrupted. */
  async resume(): Promise<CommandResult | undefined> {
    const { handler, results } = await this.#start();
    await handler.resume();
    await handler.idle();
    return results.at(-1);
  }

  service(): ManagedService {
    const environment = {
      store: AttemptStore.look(this.#folder, () => undefined),
      now: () => Date.now() + this.clockAheadMs,
      firstContact: this.firstContact,
    };
    return serviceOf(environment, { binaryName: 'node', runtime: new FakeRuntime(this.host), keys: this.keys });
  }

  /** One of the looks that the agent takes between attempts. */
  watch(): Promise<void> {
    return followService(this.service());
  }

  get stateDir(): string {
    return this.#folder;
  }

  get dataDir(): string {
    return join(this.#folder, 'data');
  }

  checkpoints(): Checkpoints {
    return new Checkpoints({ stateDir: join(this.#folder, 'checkpoints'), dataDir: this.dataDir, minFreeGb: 0 });
  }

  starts(): number {
    return this.host.journal.filter((line) => line.startsWith('start')).length;
  }

  dispose(): Promise<void> {
    return rm(this.#folder, { recursive: true, force: true });
  }

  async #start(
    faultPoint: FaultPoint = async () => undefined,
  ): Promise<{ handler: UpgradeHandler; results: CommandResult[]; environment: RunEnvironment }> {
    const store = await AttemptStore.open(this.#folder, () => undefined);
    const environment = {
      store,
      log: pino({ level: 'silent' }),
      faultPoint,
      now: () => Date.now() + this.clockAheadMs,
      firstContact: this.firstContact,
      watchDuring: this.watchDuring,
    };
    const component = {
      binaryName: 'node',
      dataDir: this.dataDir,
      checkpoints: this.checkpoints(),
      hostDifferences: async () => this.differences,
      keys: this.keys,
      momentWait: () => this.momentWait,
      runtime: new FakeRuntime(this.host, (method) => this.beforeCall?.(method)),
    };
    const results: CommandResult[] = [];
    const reports = { onProgress: () => undefined, onResult: (result: CommandResult) => results.push(result) };
    const staging = new Staging(environment, await StagedCommands.open(this.#folder), reports.onProgress);
    return { handler: new UpgradeHandler(environment, [component], reports, staging), results, environment };
  }
}
