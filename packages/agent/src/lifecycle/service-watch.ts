import type { StartRules } from '@hoodcloud/domain/guards/start-ban';
import type { Logger } from 'pino';
import { oneAtATime, pause, untilTick } from '../host/timers.ts';
import { followService } from './keep-down.ts';
import type { ManagedService } from './managed-service.ts';
import { FIRST_CONTACT_MS } from './start-service.ts';
import { rulesFile } from './state-file.ts';

const POLL_MS = 2_000;
/** A node that runs as intended is looked at less often, because every attempt looks again before its stop. */
const QUIET_POLLS = 15;

/** Keeps a node's start rules and run intents current while the agent runs. */
export class ServiceWatch {
  readonly #stateDir: string;
  readonly #log: Logger;
  readonly #heard = new AbortController();
  readonly #startedAtMs = performance.now();
  readonly #inOrder = oneAtATime();

  constructor(stateDir: string, log: Logger) {
    this.#stateDir = stateDir;
    this.#log = log;
  }

  /** @param rules absent from a control plane before 0.4.0, which would never lift a ban */
  onRules({ validator, bans, checkedKeys = [] }: StartRules = { validator: false, bans: [] }): void {
    const plain = bans.map(({ binaryName, holder, holderRuns }) => ({ binaryName, holder, holderRuns }));
    this.#inOrder(() => rulesFile(this.#stateDir).write({ validator, bans: plain, checkedKeys })).then(
      () => this.#heard.abort(),
      (err: unknown) => this.#log.error({ err }, 'the start rules could not be stored'),
    );
  }

  readonly firstContact = async (): Promise<boolean> => {
    const { signal } = this.#heard;
    const leftMs = this.#startedAtMs + FIRST_CONTACT_MS - performance.now();
    if (!signal.aborted && leftMs > 0) await pause(leftMs, signal);
    return signal.aborted;
  };

  /** Runs until the signal aborts. @param inTurn keeps a look apart from the component's attempts */
  async follow(
    service: ManagedService,
    inTurn: (work: () => Promise<void>) => Promise<void>,
    signal: AbortSignal,
  ): Promise<void> {
    for (let polls = 0; !signal.aborted; polls++) {
      try {
        const isQuiet = service.ban === null && service.parts.intent.read()?.state === 'run';
        if (!isQuiet || polls % QUIET_POLLS === 0)
          await inTurn(async () => (signal.aborted ? undefined : followService(service)));
      } catch (err) {
        this.#log.debug(
          { err, component: service.parts.binaryName },
          'could not check whether the node is meant to run',
        );
      }
      await pause(untilTick(POLL_MS), signal, { ref: false });
    }
  }
}
