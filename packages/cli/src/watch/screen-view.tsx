import type { EventView } from '@hoodcloud/contracts/http/events';
import type { RolloutNodeLogs } from '@hoodcloud/contracts/http/rollout-node-views';
import type { CommandIo } from '../command/command-io.ts';
import type { Terminal } from '../core/cli-context.ts';
import { openScreen } from '../screen/full-screen.tsx';
import { RolloutScreen, type RolloutScreenState } from '../screen/rollout-screen.tsx';
import { ScreenStore } from '../screen/screen-store.ts';
import type { WatchEnd } from './rollout-outcome.ts';
import type { RolloutReader, SeenRollout } from './rollout-reader.ts';
import { endLines, logLines, type RolloutWatchView } from './rollout-views.ts';

/** More than a screen can show. The server has the full history. */
const EVENTS_KEPT = 50;
/** Of the terminal's rows. */
const VALIDATORS_SHARE = 1 / 8;

/** The full-screen view of a rollout. When it ends, it restores the terminal and prints the outcome. */
export class ScreenView implements RolloutWatchView {
  readonly #io: CommandIo;
  readonly #store: ScreenStore<RolloutScreenState>;
  readonly #screen: { close: () => void };
  readonly #logs: RolloutNodeLogs[] = [];

  /** @param leave called when the user quits */
  constructor(io: CommandIo, terminal: Terminal, reader: RolloutReader, leave: () => void) {
    this.#io = io;
    reader.showValidators(Math.max(1, Math.floor((terminal.stdout.rows || 0) * VALIDATORS_SHARE)));
    this.#store = new ScreenStore<RolloutScreenState>({
      rollout: null,
      nodes: [],
      events: [],
      trouble: null,
      now: io.context.now(),
    });
    this.#screen = openScreen(
      terminal,
      <RolloutScreen
        store={this.#store}
        colours={!io.context.env.NO_COLOR}
        onLeave={leave}
        onSight={(nodeIds) => reader.show(nodeIds)}
      />,
    );
  }

  look({ rollout, nodes, validators = null }: SeenRollout): void {
    this.#store.set({ rollout, nodes, validators, trouble: null, now: this.#io.context.now() });
  }

  event(event: EventView): void {
    this.#store.set({ events: [...this.#store.get().events.slice(1 - EVENTS_KEPT), event] });
  }

  logs(logs: RolloutNodeLogs): void {
    this.#logs.push(logs);
  }

  trouble(text: string): void {
    this.#store.set({ trouble: text, now: this.#io.context.now() });
  }

  end(end: WatchEnd): void {
    this.close();
    for (const logs of this.#logs) this.#io.context.out.write(logLines(logs));
    this.#io.print(endLines(end));
  }

  /** Restores the terminal. */
  close(): void {
    this.#screen.close();
  }
}
