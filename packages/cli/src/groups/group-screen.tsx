import type { RolloutGroupStatusView } from '@hoodcloud/contracts/http/rollout-groups';
import { nextStep } from '@hoodcloud/contracts/http/view-text';
import { type ReactNode, useSyncExternalStore } from 'react';
import type { CommandIo } from '../command/command-io.ts';
import type { Terminal } from '../core/cli-context.ts';
import { openScreen, Screen, type ScreenParts } from '../screen/full-screen.tsx';
import { line } from '../screen/screen-lines.ts';
import { ScreenStore } from '../screen/screen-store.ts';
import { renderComponents } from './group-text.ts';

interface GroupScreenState {
  readonly group: RolloutGroupStatusView | null;
  readonly checks: readonly string[];
  readonly trouble: string | null;
}

const HELP = ['q, Ctrl-C      quit; the group continues on the server', '?              this help'];

/** Opens the full-screen view of a group. @param leave called when the user quits */
export function groupScreen(io: CommandIo, terminal: Terminal, leave: () => void) {
  const store = new ScreenStore<GroupScreenState>({ group: null, checks: [], trouble: null });
  const colours = !io.context.env.NO_COLOR;
  const { close } = openScreen(terminal, <GroupScreen store={store} colours={colours} onLeave={leave} />);
  return {
    look: (group: RolloutGroupStatusView, checks: readonly string[]) => store.set({ group, checks, trouble: null }),
    trouble: (trouble: string) => store.set({ trouble }),
    close,
  };
}

interface GroupScreenProps {
  readonly store: ScreenStore<GroupScreenState>;
  readonly colours: boolean;
  readonly onLeave: () => void;
}

/** The full-screen view of a group: status, waiting reasons and components. */
function GroupScreen({ store, colours, onLeave }: GroupScreenProps): ReactNode {
  const state = useSyncExternalStore(store.subscribe, store.get);
  return <Screen partsOf={() => partsOf(state)} colours={colours} help={HELP} onLeave={onLeave} />;
}

function partsOf({ group, checks, trouble }: GroupScreenState): ScreenParts {
  if (group === null) return { head: [line(trouble ?? 'Loading the group …')], count: 0, rows: () => [], foot: [] };
  const { id, status, direction, failure_policy: policy, why, components } = group;
  const next = nextStep(why);
  const table = renderComponents(components).trimEnd().split('\n');
  return {
    head: [
      line(`group ${id} · ${status}${direction === 'rollback' ? ' (rollback)' : ''} · ${policy}`, 'strong'),
      ...(trouble === null ? [] : [line(`Connection lost: ${trouble}`, 'bad')]),
      ...why.map(({ sentence, severity }) => line(sentence, severity === 'info' ? 'plain' : 'bad')),
      ...(next === null ? [] : [line(`What to do: ${next}`)]),
      line(''),
    ],
    count: table.length,
    rows: ({ first, height }) => table.slice(first, first + height).map((text) => line(text)),
    foot: checks.map((text) => line(text)),
  };
}
