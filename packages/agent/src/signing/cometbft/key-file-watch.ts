import { SdkNode } from '../../governance/sdk-node.ts';
import { ageMs, commandLineOf } from '../../host/process-table.ts';
import { oneAtATime } from '../../host/timers.ts';
import type { LoadedKey, StateFile } from '../../lifecycle/state-file.ts';
import type { RuntimeStatus } from '../../runtime/contract/runtime-adapter.ts';
import type { SigningComponent } from '../signing-reader.ts';
import { statusOf } from './cometbft-reader.ts';
import { CLOCK_ERROR_MS, type KeyFile, keySourceOf, readKeyFile } from './local-key.ts';

/** A stop may be waiting, and the next heartbeat asks again. */
const ANSWER_MS = 1_000;
/** A start script may write the config, or start the node with its arguments, this long after its own start. */
const SETTLING_MS = 60_000;

/** Remembers which key a CometBFT node has loaded, because it reads its key file only when it starts. */
export class KeyFileWatch {
  readonly #component: SigningComponent;
  readonly record: StateFile<LoadedKey | null>;
  readonly #inOrder = oneAtATime();
  #knownProcess = '';

  constructor(component: SigningComponent, loaded: StateFile<LoadedKey | null>) {
    this.#component = component;
    this.record = loaded;
  }

  /** Undefined unless it is known to be a CometBFT node. */
  get home(): string | undefined {
    return this.record.read()?.source.home;
  }

  async follow({ state, nodeProcess, mainPid, mainPidStartedAt, startedAtMs }: RuntimeStatus): Promise<void> {
    if (state !== 'running' || mainPid === null || nodeProcess === null) return;
    const node = nodeProcess ?? { pid: mainPid, startedAt: mainPidStartedAt ?? 0 };
    const process = `${node.pid} ${node.startedAt}`;
    await this.#inOrder(async () => {
      if (process === this.#knownProcess) return;
      const sinceMs = startedAtMs ?? Date.now() - (await ageMs(node));
      const isKnown = await this.#learn(process, node.pid, sinceMs);
      if (isKnown && Date.now() - sinceMs > SETTLING_MS) this.#knownProcess = process;
    });
  }

  /** @returns false if the node has to be asked again */
  async #learn(process: string, pid: number, startedAtMs: number): Promise<boolean> {
    const seen = await keySourceOf(pid, this.#component.dataDir);
    const known = this.record.read();
    // A process that has just exited shows no arguments, which would look like another source.
    const source = commandLineOf(pid) ? seen : (known?.source ?? seen);
    if (known?.process === process && JSON.stringify(known.source) === JSON.stringify(source)) return true;
    const file = source && (await readKeyFile(source));
    const key = file === 'remote' ? { path: '', address: '' } : file && (await this.#keyOf(file, startedAtMs));
    const { path, address } = key ?? { path: '', address: '' };
    await this.record.write(source && file && { process: key && process, source, path, address });
    return source === null || key !== null;
  }

  async nextKey(): Promise<string | null> {
    return (await this.#nextFile())?.address ?? null;
  }

  /** @param inSameFile a config that names another key file does not count */
  async newKey(inSameFile = false): Promise<string | null> {
    const [file, loaded] = [await this.#nextFile(), this.record.read()];
    if (file === null || !loaded?.process || file.address === loaded.address) return null;
    return inSameFile && file.path !== loaded.path ? null : file.address;
  }

  async #nextFile(): Promise<KeyFile | null> {
    const source = this.record.read()?.source;
    const file = source ? await readKeyFile(source) : null;
    return file === 'remote' ? null : file;
  }

  /** The file as the process read it; null if that is not known yet. */
  async #keyOf(file: KeyFile, startedAtMs: number): Promise<KeyFile | null> {
    const endpoint = this.#component.probes.endpoint('rpc');
    if (file.changedAtMs < startedAtMs - CLOCK_ERROR_MS || endpoint === null) return file;
    const status = await new SdkNode(endpoint)
      .call('status', {}, AbortSignal.timeout(ANSWER_MS))
      .then(statusOf, String);
    return typeof status === 'string' ? null : { ...file, address: status.address };
  }
}
