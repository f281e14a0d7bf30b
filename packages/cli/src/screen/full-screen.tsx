import { oneLine } from '@hoodcloud/domain/text/printable';
import { Box, render, Text, useInput, useWindowSize } from 'ink';
import { type ReactNode, useEffect, useState } from 'react';
import type { Terminal } from '../core/cli-context.ts';
import { localTimes } from '../output/local-time.ts';
import { inSight, moveWindow, type RowWindow, windowText } from './row-window.ts';
import type { Line, Tone } from './screen-lines.ts';

const ENTER = '\x1b[?1049h\x1b[H'; // the alternate screen, so that the previous content returns afterwards
const LEAVE = '\x1b[?1049l\x1b[?25h';
const FRAMES_A_SECOND = 8;

const COLOURS: Readonly<Record<Tone, { color?: string; bold?: boolean; dimColor?: boolean }>> = {
  plain: {},
  strong: { bold: true },
  dim: { dimColor: true },
  good: { color: 'green' },
  busy: { color: 'cyan' },
  bad: { color: 'red' },
};

/** The parts of a screen: a fixed header, scrollable rows and a fixed footer. */
export interface ScreenParts {
  readonly head: readonly Line[];
  /** The number of rows. Only the visible ones are rendered. */
  readonly count: number;
  readonly rows: (window: RowWindow) => readonly Line[];
  readonly foot: readonly Line[];
}

interface ScreenProps {
  readonly partsOf: (width: number) => ScreenParts;
  readonly colours: boolean;
  readonly help: readonly string[];
  readonly onLeave: () => void;
  readonly onSight?: (window: RowWindow) => void;
  readonly size?: { readonly columns: number; readonly rows: number };
}

/** Fits the parts to the terminal and handles keys: arrows and page keys scroll, `?` shows help, `q` quits. */
export function Screen({ partsOf, colours, help, onLeave, onSight, size: fixed }: ScreenProps): ReactNode {
  const terminal = useWindowSize();
  const { columns, rows } = fixed ?? terminal;
  const [first, setFirst] = useState(0);
  const [helping, setHelping] = useState(false);
  const parts = partsOf(columns);
  // One line less than the terminal has: a full one would scroll.
  const height = Math.max(1, rows - 2 - parts.head.length - parts.foot.length);
  const window = moveWindow({ first, height }, 0, parts.count);
  useEffect(() => onSight?.({ first: window.first, height }), [onSight, window.first, height]);
  useInput((input, key) => {
    if (input === 'q' || (key.ctrl && input === 'c')) return onLeave();
    if (input === '?') return setHelping((shown) => !shown);
    const far = parts.count;
    const by = key.upArrow || input === 'k' ? -1 : key.downArrow || input === 'j' ? 1 : 0;
    const page = key.pageUp ? -height : key.pageDown || input === ' ' ? height : 0;
    const end = input === 'g' ? -far : input === 'G' ? far : 0;
    const move = by + page + end;
    if (move !== 0) setFirst(moveWindow(window, move, parts.count).first);
  });
  const shown = helping ? help.map((text): Line => ({ text, tone: 'plain' })) : parts.rows(window);
  const place = helping ? '' : windowText(window, parts.count);
  const keys = `q quit · ↑↓ PgUp PgDn scroll · ? help${place === '' ? '' : ` · ${place}`}`;
  return (
    <Box flexDirection="column" width={columns} height={rows - 1} overflow="hidden">
      <Lines lines={parts.head} colours={colours} />
      <Box flexDirection="column" height={height} flexShrink={0} overflow="hidden">
        <Lines lines={inSight(shown, { first: 0, height })} colours={colours} />
      </Box>
      <Lines lines={parts.foot} colours={colours} />
      <Lines lines={[{ text: keys, tone: 'dim' }]} colours={colours} />
    </Box>
  );
}

function Lines({ lines, colours }: { readonly lines: readonly Line[]; readonly colours: boolean }): ReactNode {
  return lines.map(({ text, tone }, at) => (
    // biome-ignore lint/suspicious/noArrayIndexKey: a line is identified by its position
    <Text key={at} wrap="truncate" {...(colours ? COLOURS[tone] : {})}>
      {text === '' ? ' ' : localTimes(oneLine(text))}
    </Text>
  ));
}

/**
 * Switches to the alternate screen and turns off echo. `close` restores the terminal, and also runs when the process
 * exits.
 */
export function openScreen({ stdin, stdout }: Terminal, view: ReactNode): { close: () => void } {
  let open = true;
  const close = () => {
    if (!open) return;
    open = false;
    process.off('exit', close);
    app.unmount();
    stdout.write(LEAVE);
  };
  stdout.write(ENTER);
  const app = render(view, {
    stdin,
    stdout,
    exitOnCtrlC: false,
    patchConsole: false,
    maxFps: FRAMES_A_SECOND, // full frames: Ink's incremental rendering is off by one line and duplicates lines
  });
  process.once('exit', close);
  return { close };
}
