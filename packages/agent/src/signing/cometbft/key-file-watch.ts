import { timeoutSignal } from '@hoodcloud/domain/network/timeout-signal';

import { SdkNode } from '../../governance/sdk-node.ts';
import { ageMs } from '../../host/process-table.ts';
import { oneAtATime } from '../../host/timers.ts';
import type { KeyWatch } from '../../lifecycle/managed-service.ts';
import type { LoadedKey, StateFile } from '../../lifecycle/state-file.ts';
import type { RuntimeStatus } from '../../runtime/contract/runtime-adapter.ts';
import type { SigningComponent } from '../signing-reader.ts';
import { statusOf } from './cometbft-reader.ts';
import { isLocalKey, type KeyFile, readKeyFile } from './local-key.ts';

/** The start of a process is known only roughly. */
const CLOCK_ERROR_MS = 1_000;
/** A stop may be waiting, and the next heartbeat asks again. */
const ANSWER_MS = 1_000;

/** Remembers which key a CometBFT node has loaded, because it reads its key file only when it starts. */
export class KeyFileWatch implements KeyWatch {
  readonly #component: SigningComponent;
  readonly #loaded: StateFile<LoadedKey | null>;
  readonly #inOrder = oneAtATime();
  #knownProcess = '';

  constructor(component: SigningComponent, loaded: StateFile<LoadedKey | null>) {
    this.#component = component;
    this.#loaded = loaded;
  }

  async follow({ state, nodeProcess, mainPid, mainPidStartedAt, startedAtMs }: RuntimeStatus): Promise<void> {
    if (state !== 'running' || mainPid === null || nodeProcess === null) return;
    const node = nodeProcess ?? { pid: mainPid, startedAt: mainPidStartedAt ?? 0 };
    const process = `${node.pid} ${node.startedAt}`;
    await this.#inOrder(async () => {
      if (process === this.#knownProcess || process === this.#loaded.read()?.process) return;
      const file = await readKeyFile(null, this.#component.dataDir);
      if (file === null || file === 'remote') return void (await this.#loaded.write(null));
      const address = await this.#keyOf(file, node.pid, startedAtMs ?? Date.now() - (await ageMs(node)));
      await this.#loaded.write(address ? { process, path: file.path, address } : null);
      if (address !== null) this.#knownProcess = process;
    });
  }

  async nextKey(): Promise<string | null> {
    return (await this.#nextFile())?.address ?? null;
  }

  async newKey(inSameFile = false): Promise<string | null> {
    const [file, loaded] = [await this.#nextFile(), this.#loaded.read()];
    if (file === null || loaded === null || file.address === loaded.address) return null;
    return inSameFile && file.path !== loaded.path ? null : file.address;
  }

  async #nextFile(): Promise<KeyFile | null> {
    const file = this.#loaded.read() && (await readKeyFile(null, this.#component.dataDir));
    return file === 'remote' ? null : file;
  }

  /** Empty if the arguments of the process name another file or a signer; null if its key is not known yet. */
  async #keyOf(file: KeyFile, pid: number, startedAtMs: number): Promise<string | null> {
    const { dataDir, probes } = this.#component;
    if (!(await isLocalKey(file.address, pid, dataDir))) return '';
    if (file.changedAtMs < startedAtMs - CLOCK_ERROR_MS) return file.address;
    const endpoint = probes.endpoint('rpc');
    if (endpoint === null) return file.address;
    const status = await new SdkNode(endpoint).call('status', {}, timeoutSignal(ANSWER_MS)).then(statusOf, String);
    return typeof status === 'string' ? null : status.address;
  }
}
