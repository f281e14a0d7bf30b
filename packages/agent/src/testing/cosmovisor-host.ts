import { randomUUID } from 'node:crypto';
import { mkdtemp, readFile, readlink, rm, symlink, writeFile } from 'node:fs/promises';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { MessageInitShape } from '@bufbuild/protobuf';
import {
  ArtifactKind,
  type CommandResult,
  CommandType,
  Operation,
  type UpgradePayloadSchema,
} from '@hoodcloud/contracts/wire/agent-v1';
import { onTestFinished, vi } from 'vitest';
import { checksumOf } from '../host/file-hash.ts';
import { readTextIfThere } from '../host/read-if-there.ts';
import { writeWithFolders } from './conformance/conformance.ts';
import { ProcessHost } from './process-host.ts';

export const PLAN = { name: 'V2 Final', height: 500 } as const;
/** The four starts of a release that crashes at a fork take most of a minute. */
const PATIENT = { timeout: 150_000, interval: 50 };
const STAND_IN = fileURLToPath(new URL('./cosmovisor-stand-in.ts', import.meta.url));

/**
 * A release is the machine's shell with its version as last line. `v1` hangs at the plan once the file `halt` exists.
 * Every other version migrates the data, by adding its name to `data/state`.
 */
const NODE_SCRIPT = `
version=$(tail -n 1 /proc/$$/exe)
[ $version = v1 ] || printf "$version;" >> data/state
echo "start $version $(cat config/app.toml)" >> events
trap 'echo "stop $version" >> events; exit 0' TERM
trap : INT
[ $version = broken ] && exit 2
while :; do
  if [ $version = v1 ] && [ -e halt ] && [ -z "$halted" ]; then
    halted=1
    touch data/state # its last block, without which the agent takes the plan file for somebody else's
    echo '${JSON.stringify(PLAN)}' > data/upgrade-info.json
    echo 'UPGRADE "${PLAN.name}" NEEDED at height: ${PLAN.height}: '
  fi
  sleep 0.1
done
`;
/** The shell takes a command's name for a script in its working directory. */
const COMMANDS = {
  start: NODE_SCRIPT,
  status: `[ -e halt ] && h=${PLAN.height} || h=400; echo "{\\"latest_block_height\\":\\"$h\\"}"`,
  'pre-upgrade': 'sleep 0.5; exit 1',
};

type Payload = Omit<MessageInitShape<typeof UpgradePayloadSchema>, '$typeName'>;

/** The content of a release of the test node. */
export async function release(version: string): Promise<Buffer> {
  return Buffer.concat([await readFile('/bin/sh'), Buffer.from(`\n${version}\n`)]);
}

/** A node on `v1` under the stand-in for Cosmovisor, with a real agent. */
export class CosmovisorHost {
  readonly home: string;
  readonly host: ProcessHost;

  private constructor(home: string, host: ProcessHost) {
    this.home = home;
    this.host = host;
  }

  /**
   * The host is removed when the test ends.
   * @param env settings of Cosmovisor
   * @param backupDir `backup_dir`, relative to the home
   * @param config the text of a file for `--cosmovisor-config`
   */
  static async start(
    env: Readonly<Record<string, string>> = {},
    backupDir?: string,
    config?: string,
  ): Promise<CosmovisorHost> {
    const home = await mkdtemp(join(tmpdir(), 'hoodcloud-cosmovisor-'));
    const files = {
      ...COMMANDS,
      'config/app.toml': 'old',
      'data/state': '',
      'own.toml': `daemon_home = '${home}'\ndaemon_name = 'chaind'\n${config ?? ''}\n`,
      'cosmovisor/genesis/bin/chaind': await release('v1'),
    };
    for (const [path, content] of Object.entries(files)) await writeWithFolders(join(home, path), content, 0o755);
    await symlink('genesis', join(home, 'cosmovisor', 'current'));
    const host = await ProcessHost.make({
      install_path: join(home, 'cosmovisor/current/bin/chaind'),
      data_dir: home,
      ...(backupDir !== undefined && { backup_dir: join(home, backupDir) }),
      checkpoint: { min_free_gb: 0 },
      config_roots: [join(home, 'config')],
      runtime: {
        type: 'process',
        command: [
          process.execPath,
          '--import',
          createRequire(import.meta.url).resolve('tsx'),
          STAND_IN,
          'run',
          'start',
          ...(config === undefined ? [] : ['--cosmovisor-config', join(home, 'own.toml')]),
        ],
        env: { DAEMON_HOME: home, DAEMON_NAME: 'chaind', PATH: '/usr/bin:/bin', ...env },
        restart_delay_ms: 1_000,
      },
    });
    const started = new CosmovisorHost(home, host);
    onTestFinished(() => started.#dispose(), PATIENT.timeout);
    await host.startAgent();
    await started.untilEvent('start v1 old');
    return started;
  }

  /** Sends a command for a release; the attempt is named after its version. */
  async send(operation: Operation, version: string, more: Payload = {}): Promise<CommandResult> {
    const content = await release(version);
    const commandId = randomUUID();
    const url = this.host.releases.publish(version, content);
    const upgrade = {
      attemptId: version,
      operation,
      binaryName: 'node',
      targetVersion: version,
      artifact: { kind: ArtifactKind.FILE, url, checksum: checksumOf(content) },
      budgets: { stableMs: 1_000 },
      ...more,
    };
    this.host.gateway.command({ commandId, type: CommandType.UPGRADE_WITH_HOOKS, expiresInMs: 120_000, upgrade });
    return this.#result((result) => result.commandId === commandId);
  }

  /** Stages a release, armed for the plan. */
  arm(version: string, more: Payload = {}): Promise<CommandResult> {
    const activation = { height: BigInt(PLAN.height), planName: PLAN.name };
    return this.send(Operation.STAGE, version, { activation, ...more });
  }

  /** The result of the upgrade that the agent started at the fork height. */
  swapOf(version: string): Promise<CommandResult> {
    return this.#result(({ attemptId, operation }) => attemptId === version && operation === Operation.UPGRADE);
  }

  write(path: string, content: Buffer | string = ''): Promise<void> {
    return writeWithFolders(join(this.home, path), content, 0o755);
  }

  read(path: string): Promise<string | null> {
    return readTextIfThere(join(this.home, path));
  }

  reachPlan(): Promise<void> {
    return writeFile(join(this.home, 'halt'), '');
  }

  current(): Promise<string> {
    return readlink(join(this.home, 'cosmovisor', 'current'));
  }

  /** What Cosmovisor and the node did after the first start. */
  async events(): Promise<string[]> {
    return ((await this.read('events')) ?? '').trim().split('\n').slice(1);
  }

  async untilEvent(event: string): Promise<void> {
    await vi.waitUntil(async () => (await this.read('events'))?.includes(`${event}\n`), PATIENT);
  }

  async #dispose(): Promise<void> {
    await rm(join(this.home, 'slow-backup'), { force: true });
    await this.host.dispose();
    await rm(this.home, { recursive: true, force: true });
  }

  #result(isIt: (result: CommandResult) => boolean): Promise<CommandResult> {
    return vi.waitUntil(() => this.host.gateway.all('commandResult').find(isIt), PATIENT);
  }
}
