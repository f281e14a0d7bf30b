import UPlot from 'uplot';
import 'uplot/dist/uPlot.min.css';
import { localClock, localTime } from '../api/local-time.ts';

export interface ChartData {
  /** RFC 3339. */
  readonly times: readonly string[];
  readonly lines: readonly {
    readonly name: string;
    /** The line that the other is compared with. It is solid and the other dashed, so that both show where they overlap. */
    readonly leads: boolean;
    readonly values: readonly (number | null)[];
    /** When its upgrade began, which is drawn as a vertical line. */
    readonly markAt: string | null;
  }[];
  readonly fromZero: boolean;
  /** Values are counts, so the axis has no fractions. */
  readonly whole?: boolean;
}

const WHOLE_STEPS = Array.from({ length: 16 }, (_, power) => [1, 2, 5].map((step) => step * 10 ** power)).flat();
const DAY_SECONDS = 86_400;

const secondsOf = (time: string): number => Date.parse(time) / 1000;
const numberText = (value: number): string => value.toLocaleString('en');

/** Draws the chart into `box` and keeps it as wide as that, until `removed` aborts. */
export function drawChart(box: HTMLElement, { times, lines, fromZero, whole }: ChartData, removed: AbortSignal): void {
  const style = getComputedStyle(box);
  const color = (name: string) => style.getPropertyValue(name).trim();
  const strokes = lines.map(({ leads }) => color(leads ? '--first-batch' : '--rest'));
  const axis = {
    stroke: color('--mantine-color-dimmed'),
    font: `11px ${style.fontFamily}`,
    grid: { stroke: color('--surface-border'), width: 1 },
    ticks: { show: false },
  };
  const largest = Math.max(10, ...lines.flatMap(({ values }) => values.map((value) => Math.round(value ?? 0))));
  const options: UPlot.Options = {
    width: box.clientWidth,
    height: box.clientHeight,
    scales: { y: fromZero ? { range: (_, __, max) => [0, Math.max(1, max * 1.25)] } : {} },
    axes: [
      { ...axis, size: 26, space: 80, values: (_, ticks) => tickTexts(ticks) },
      {
        ...axis,
        ...(whole && { incrs: WHOLE_STEPS, space: 22 }),
        size: 14 + 7 * numberText(largest).length,
        values: (_, ticks) => ticks.map(numberText),
      },
    ],
    series: [
      { label: 'Time', value: (_, seconds) => (seconds === null ? '' : localClock(seconds * 1000)) },
      ...lines.map(({ name, leads, values }, index) => ({
        label: name,
        stroke: strokes[index] ?? '',
        width: leads ? 3 : 2,
        ...(!leads && { dash: [6, 5] }),
        points: { show: values.filter((value) => value !== null).length < 3 },
        value: (_: UPlot, value: number | null) => (value === null ? '' : numberText(value)),
      })),
    ],
    hooks: {
      draw: lines.flatMap(({ name, markAt }, row) =>
        markAt === null ? [] : [(plot: UPlot) => drawMark(plot, { name, at: markAt, row, stroke: strokes[row] ?? '' })],
      ),
    },
  };
  const plot = new UPlot(options, [times.map(secondsOf), ...lines.map(({ values }) => [...values])], box);
  const resizing = new ResizeObserver(() => plot.setSize({ width: box.clientWidth, height: box.clientHeight }));
  resizing.observe(box);
  removed.addEventListener('abort', () => {
    resizing.disconnect();
    plot.destroy();
  });
}

function tickTexts(ticks: readonly number[]): string[] {
  const [first = 0, second = first] = ticks;
  const hasDays = (ticks.at(-1) ?? first) - first >= DAY_SECONDS;
  const end = second - first < 60 ? 19 : 16;
  return ticks.map((seconds) => localTime(new Date(seconds * 1000).toISOString()).slice(hasDays ? 5 : 11, end));
}

/** A vertical line with a caption. Each has its own row at the bottom, so that close ones stay readable. */
function drawMark(plot: UPlot, mark: { name: string; at: string; row: number; stroke: string }): void {
  const { ctx, bbox } = plot;
  const x = plot.valToPos(secondsOf(mark.at), 'x', true);
  if (x < bbox.left || x > bbox.left + bbox.width) return;
  const isLeftHalf = x < bbox.left + bbox.width / 2;
  ctx.save();
  ctx.fillStyle = mark.stroke;
  ctx.fillRect(x, bbox.top, UPlot.pxRatio, bbox.height);
  ctx.textAlign = isLeftHalf ? 'left' : 'right';
  ctx.textBaseline = 'bottom';
  const y = bbox.top + bbox.height - (3 + 14 * mark.row) * UPlot.pxRatio;
  ctx.fillText(`${mark.name} started`, x + (isLeftHalf ? 5 : -4) * UPlot.pxRatio, y);
  ctx.restore();
}
