import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { create, type MessageInitShape } from '@bufbuild/protobuf';
import {
  ArtifactKind,
  type CommandResult,
  CommandSchema,
  CommandType,
  Operation,
  type UpgradePayloadSchema,
} from '@hoodcloud/contracts/wire/agent-v1';
import { pino } from 'pino';
import { FileHashes } from '../../host/file-hash.ts';
import { LocalRollback } from '../../local-cli/rollback/local-rollback.ts';
import type { WantedArtifact } from '../../runtime/contract/runtime-adapter.ts';
import { DockerApi } from '../../runtime/docker/api/docker-api.ts';
import { DockerAdapter } from '../../runtime/docker/docker-adapter.ts';
import type { SourceSettings } from '../../runtime/docker/sources/container-sources.ts';
import { AttemptStore } from '../../upgrade/record/attempt-store.ts';
import { UpgradeHandler } from '../../upgrade/upgrade-handler.ts';
import { SOCKET } from './test-container.ts';

export interface CommandOptions {
  readonly payload?: Pick<
    MessageInitShape<typeof UpgradePayloadSchema>,
    | 'configFiles'
    | 'driftPolicy'
    | 'dryStart'
    | 'preset'
    | 'budgets'
    | 'containerArgs'
    | 'targetVersion'
    | 'undoesAttemptId'
  >;
  /** Fault point of the executor → what happens there. */
  readonly at?: Readonly<Record<string, () => Promise<unknown>>>;
}

/** Runs a shell command on this host, against this host's Docker. @returns its output */
export async function sh(script: string): Promise<string> {
  const env = { ...process.env, DOCKER_HOST: `unix://${SOCKET}` };
  return (await promisify(execFile)('sh', ['-ec', script], { env })).stdout.trim();
}

/** The agent of one container, without a control plane. It is restarted for each call. */
export class TestAgent {
  /** As in agent.yaml. */
  settings: SourceSettings = {};
  readonly #name: string;
  readonly #folder: string;
  #attempts = 0;

  /** @param folder holds the agent's `state`, and the node's `data` and `config` */
  constructor(name: string, folder: string) {
    this.#name = name;
    this.#folder = folder;
  }

  adapter(): DockerAdapter {
    const [configRoot = '', stateDir = '', dataDir = ''] = ['config', 'state', 'data'].map((name) =>
      join(this.#folder, name),
    );
    const component = { binaryName: this.#name, container: this.#name, configRoots: [configRoot], stateDir, dataDir };
    return new DockerAdapter(
      { ...component, ...this.settings },
      { engine: new DockerApi(SOCKET), hashes: new FileHashes() },
    );
  }

  /** A new attempt. */
  upgrade(artifact: WantedArtifact, options: CommandOptions = {}): Promise<CommandResult> {
    this.#attempts++;
    return this.#command(Operation.UPGRADE, artifact, options);
  }

  /** A new attempt, which the agent abandons at a fault point, as if killed, and resumes at its next start. */
  async upgradeWithCrash(
    artifact: WantedArtifact,
    point: string,
    options: CommandOptions = {},
  ): Promise<CommandResult | undefined> {
    await new Promise<void>((died, failed) => {
      const at = { [point]: () => new Promise(() => died()) };
      this.upgrade(artifact, { ...options, at }).then(() => failed(new Error(`${point} was never reached`)), failed);
    });
    const { handler, results } = await this.#start({});
    await handler.resume();
    await handler.idle();
    return results.at(-1);
  }

  /** Of the latest attempt, as after a passed health check. */
  confirm(artifact: WantedArtifact): Promise<CommandResult> {
    return this.#command(Operation.CONFIRM, artifact, {});
  }

  /** Of the latest attempt, as after a failed health check. */
  compensate(artifact: WantedArtifact, options: CommandOptions = {}): Promise<CommandResult> {
    return this.#command(Operation.COMPENSATE, artifact, options);
  }

  /** As `hoodcloud-agent rollback --yes`. */
  async rollBackLocally(): Promise<CommandResult> {
    const { hand } = await this.#start({});
    const { kind, attempt_id } = await hand.preview(this.#name, null);
    return hand.rollBack(this.#name, { kind, attemptId: attempt_id, named: false }, () => undefined);
  }

  async #command(
    operation: Operation,
    { url, checksum }: WantedArtifact,
    options: CommandOptions,
  ): Promise<CommandResult> {
    const { handler, results } = await this.#start(options);
    const attemptId = `attempt-${this.#attempts}`;
    await handler.handle(
      create(CommandSchema, {
        commandId: `${Operation[operation]}-${attemptId}`,
        type: CommandType.UPGRADE,
        expiresInMs: 600_000,
        upgrade: {
          ...{ attemptId, operation, binaryName: this.#name, budgets: { stableMs: 300 } },
          artifact: { kind: ArtifactKind.IMAGE, url, checksum },
          ...options.payload,
        },
      }),
    );
    const [result] = results;
    if (result === undefined) throw new Error('the command has no result');
    return result;
  }

  async #start({
    at = {},
  }: CommandOptions): Promise<{ handler: UpgradeHandler; hand: LocalRollback; results: CommandResult[] }> {
    const results: CommandResult[] = [];
    const store = await AttemptStore.open(join(this.#folder, 'state'), () => undefined);
    const faultPoint = async (point: string): Promise<void> => void (await at[point]?.());
    const environment = { store, log: pino({ level: 'silent' }), faultPoint, now: Date.now };
    const component = { binaryName: this.#name, dataDir: join(this.#folder, 'data'), runtime: this.adapter() };
    const handler = new UpgradeHandler(environment, [component], {
      onProgress: () => undefined,
      onResult: (result) => results.push(result),
    });
    return { handler, hand: new LocalRollback({ store, handler, now: Date.now }), results };
  }
}
