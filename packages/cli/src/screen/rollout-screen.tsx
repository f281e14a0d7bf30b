import type { EventView } from '@hoodcloud/contracts/http/events';
import type { RolloutNodeView } from '@hoodcloud/contracts/http/rollout-node-views';
import type { RolloutDetail } from '@hoodcloud/contracts/http/rollout-views';
import type { ValidatorPage } from '@hoodcloud/contracts/http/signing';
import { advisedControls, batchName, besideFork, nextStep, thresholdText } from '@hoodcloud/contracts/http/view-text';
import { type ReactNode, useMemo, useSyncExternalStore } from 'react';
import { renderEvent } from '../output/event-text.ts';
import { batchPicture, PICTURE_LEGEND } from './batch-picture.ts';
import { Screen, type ScreenParts } from './full-screen.tsx';
import type { RowWindow } from './row-window.ts';
import { columns, headOf, inOrder, line, nodeLine, progressLine, signingLines } from './screen-lines.ts';
import type { ScreenStore } from './screen-store.ts';

/** What the screen of a rollout shows. */
export interface RolloutScreenState {
  readonly rollout: RolloutDetail | null;
  readonly nodes: readonly RolloutNodeView[];
  readonly validators?: ValidatorPage | null;
  /** The newest last. */
  readonly events: readonly EventView[];
  /** The connection error; null while connected. */
  readonly trouble: string | null;
  readonly now: Date;
}

const EVENTS_SHOWN = 6;
const REASONS_SHOWN = 3;

interface RolloutScreenProps {
  readonly store: ScreenStore<RolloutScreenState>;
  readonly colours: boolean;
  readonly onLeave: () => void;
  /** Called with the visible nodes, so that they are refreshed. */
  readonly onSight?: (nodeIds: readonly string[]) => void;
  readonly size?: { readonly columns: number; readonly rows: number };
}

/** The full-screen view of a rollout: header, batches, threshold, waiting reasons, nodes and recent events. */
export function RolloutScreen({ store, colours, onLeave, onSight, size }: RolloutScreenProps): ReactNode {
  const state = useSyncExternalStore(store.subscribe, store.get);
  const ordered = useMemo(() => inOrder(state.nodes), [state.nodes]);
  const sight = useMemo(
    () =>
      onSight &&
      (({ first, height }: RowWindow) =>
        onSight(
          inOrder(store.get().nodes)
            .slice(first, first + height)
            .map(({ node_id }) => node_id),
        )),
    [onSight, store],
  );
  return (
    <Screen
      partsOf={(width) => partsOf(state, ordered, width)}
      colours={colours}
      help={helpOf(state)}
      onLeave={onLeave}
      {...(sight && { onSight: sight })}
      {...(size && { size })}
    />
  );
}

function partsOf(state: RolloutScreenState, ordered: readonly RolloutNodeView[], width: number): ScreenParts {
  const { rollout, nodes, events, trouble, now } = state;
  if (rollout === null) return { head: [line(trouble ?? 'Loading the rollout …')], count: 0, rows: () => [], foot: [] };
  const next = nextStep(rollout.why, advisedControls(rollout));
  // Signatures from before a halt or a lost connection say nothing about now.
  const isCurrent = trouble === null && rollout.fork?.phase !== 'halted';
  const head = [
    line(headOf(rollout, now), 'strong'),
    line(progressLine(rollout, nodes)),
    line(batchPicture(nodes, (batch) => batchName(rollout, batch), width)),
    line(thresholdText(rollout), rollout.counted_failures === 0 ? 'plain' : 'bad'),
    ...[...(rollout.fork ? [rollout.fork.verdict] : []), ...besideFork(rollout.why, rollout.fork)]
      .slice(0, REASONS_SHOWN)
      .map(({ sentence, severity }) => line(sentence, severity === 'info' ? 'plain' : 'bad')),
    ...(next === null ? [] : [line(`What to do: ${next}`)]),
    ...(trouble === null ? [] : [line(`Connection lost: ${trouble}`, 'bad')]),
    ...(state.validators && isCurrent ? signingLines(state.validators, width) : []),
    line(columns(['NODE', 'BATCH', 'STATUS', 'PHASE', 'REASON']), 'dim'),
  ];
  return {
    head,
    count: ordered.length,
    rows: ({ first, height }) => ordered.slice(first, first + height).map((node) => nodeLine(rollout, node, now)),
    foot: [
      line('LAST EVENTS', 'dim'),
      ...events
        .slice(-EVENTS_SHOWN)
        .map((event) => line(renderEvent(event), event.severity === 'info' ? 'plain' : 'bad')),
    ],
  };
}

function helpOf({ rollout }: RolloutScreenState): readonly string[] {
  const id = rollout?.id ?? 'ID';
  const controls = rollout?.legal_controls.map(
    (control) => `  hoodctl rollout ${control.replace('_canary', '')} ${id}`,
  );
  return [
    'q, Ctrl-C      quit; the rollout continues on the server',
    '↑ ↓ k j        scroll a row; PgUp, PgDn, Space: a page; g, G: top, bottom',
    '?              this help',
    '',
    PICTURE_LEGEND,
    '',
    'Available actions (run them in another terminal):',
    ...(controls ?? []),
  ];
}
