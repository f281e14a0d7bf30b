import { oneAtATime } from '../../host/timers.ts';
import type { KeysInUse, KeyWatch, StartCheck } from '../../lifecycle/managed-service.ts';
import type { StateFile } from '../../lifecycle/state-file.ts';
import { isMeantToRun, type RuntimeStatus } from '../../runtime/contract/runtime-adapter.ts';
import type { KeyFileWatch } from '../cometbft/key-file-watch.ts';
import type { RivalKeys } from '../cometbft/rival-keys.ts';
import type { SigningStateCopy } from '../cometbft/signing-state-copy.ts';
import { type KeyedService, ServiceKeys } from './service-keys.ts';

/** Watches the keys of every service that an upgrade of one component restarts. */
export class ComponentKeys implements KeyWatch {
  readonly #cometBft: KeyFileWatch;
  readonly #rivals: RivalKeys;
  readonly #signingState: SigningStateCopy;
  readonly #services: readonly ServiceKeys[];
  readonly #inOrder = oneAtATime();
  /** Other units that their operator has stopped. An upgrade does not start them. */
  readonly #leftStopped = new Set<ServiceKeys>();

  constructor(
    cometBft: KeyFileWatch,
    rivals: RivalKeys,
    signingState: SigningStateCopy,
    services: readonly KeyedService[],
  ) {
    this.#rivals = rivals;
    this.#signingState = signingState;
    this.#cometBft = cometBft;
    this.#services = services.map((service) => new ServiceKeys(service));
  }

  async follow(status: RuntimeStatus, inUse?: KeysInUse): Promise<void> {
    await this.#cometBft.follow(status);
    await this.#signingState.dropIfOutdated();
    await this.#inOrder(async () => {
      for (const keys of this.#services) {
        const companion = status.companions?.find(({ unit }) => unit === keys.service.name);
        if (companion && isMeantToRun(companion)) this.#leftStopped.delete(keys);
        else if (companion && status.state === 'running' && !status.held) this.#leftStopped.add(keys);
        const { state, nodeProcess, mainPid, mainPidStartedAt } = companion ?? status;
        if (state !== 'running' || mainPid === null || nodeProcess === null) continue;
        const node = nodeProcess ?? { pid: mainPid, startedAt: mainPidStartedAt ?? 0 };
        await keys.follow(node, this.#cometBft.home !== undefined, inUse);
      }
    });
    if (status.state === 'running' && status.mainPid !== null)
      await this.#rivals.follow(status.mainPid, () => this.#cometBft.newKey(), inUse?.all[0]);
  }

  snapshot(): () => Promise<unknown> {
    const holders = [this.#cometBft, this.#rivals, ...this.#services.map(({ service }) => service)];
    const saved = holders.map(({ record }): [StateFile<unknown>, unknown] => [record, record.read()]);
    return () => Promise.all(saved.map(([record, value]) => record.write(value)));
  }

  async expectKeys(): Promise<void> {
    await this.#inOrder(() => Promise.all(this.#services.map((keys) => keys.expectKeys())));
  }

  keepSigningState(): Promise<string | null> {
    return this.#signingState.keep();
  }

  isStandby(): boolean {
    return this.#rivals.isStandby();
  }

  lostKeys(): readonly string[] {
    return [this.#rivals.lostKey() ?? [], ...this.#services.map((keys) => keys.lostKeys())].flat();
  }

  startCheck(confirmed?: readonly string[], isByHand = false): StartCheck | null {
    const checks = this.#services.flatMap((keys) => keys.startCheck() ?? []);
    const ofCometBft = this.#rivals.startCheck(confirmed);
    // Keystores that were there before a start by hand are what its operator wants loaded.
    if (ofCometBft !== null || isByHand || checks.length === 0) return ofCometBft;
    return async (status) => {
      const seen = await Promise.all(checks.map((check) => check(status)));
      return seen.find((one) => typeof one === 'object') ?? (seen.includes('unknown') ? 'unknown' : 'own');
    };
  }

  async nextKeys(): Promise<readonly string[] | null> {
    if (this.#cometBft.home !== undefined) {
      const key = await this.#cometBft.nextKey();
      return key === null ? null : [key];
    }
    const lists = (await Promise.all(this.#services.map((keys) => keys.nextKeys()))).filter((ids) => ids !== null);
    return lists.length === 0 ? null : [...new Set(lists.flat())].sort();
  }

  async newKey(isRestored = false): Promise<string | null> {
    const started = this.#services.filter((keys) => !this.#leftStopped.has(keys));
    const found = await Promise.all([
      this.#cometBft.newKey(isRestored),
      ...started.map((keys) => keys.newKey(isRestored, this.#cometBft.home)),
    ]);
    return found.find((one) => one !== null) ?? null;
  }
}
