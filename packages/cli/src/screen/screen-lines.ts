import type { RolloutNodeView } from '@hoodcloud/contracts/http/rollout-node-views';
import type { RolloutDetail } from '@hoodcloud/contracts/http/rollout-views';
import type { ValidatorPage } from '@hoodcloud/contracts/http/signing';
import {
  missedText,
  SIGNING_LABELS,
  signingCountsText,
  signingGrids,
  watchedText,
} from '@hoodcloud/contracts/http/signing-text';
import { nodeBatchName, nodeMessagesOf, progressOf, versionsOf } from '@hoodcloud/contracts/http/view-text';
import { medianOf } from '@hoodcloud/domain/health/agreement';
import { TURNS_KEPT } from '@hoodcloud/domain/signing/turns';
import { isInFlight } from '@hoodcloud/domain/state/node-upgrade-status';
import { renderDuration } from '@hoodcloud/domain/time/duration-text';
import { cellsText, legendText } from '../signing/signing-grid.ts';

/** The style of a line. The text must convey the same without colours. */
export type Tone = 'plain' | 'strong' | 'dim' | 'good' | 'busy' | 'bad';

/** A line of the screen. */
export interface Line {
  readonly text: string;
  readonly tone: Tone;
}

export const line = (text: string, tone: Tone = 'plain'): Line => ({ text, tone });

/** What is upgraded, where, and since when. */
export function headOf(rollout: RolloutDetail, now: Date): string {
  const since = renderDuration(now.getTime() - Date.parse(rollout.started_at ?? rollout.created_at));
  const { binary_name: binary, chain_profile_id: chain, strategy, status } = rollout;
  return `${binary} ${versionsOf(rollout)} · ${chain} · ${strategy} · ${status} ${since}`;
}

/** The progress, and the height of the rollout's nodes. */
export function progressLine(rollout: RolloutDetail, nodes: readonly RolloutNodeView[]): string {
  const height = bestHeight(nodes);
  return `${progressOf(rollout)}${height === null ? '' : ` · node height ${height}`}`;
}

/** The median height of the rollout's nodes that are up, or of all while none is; null when none reports one. */
export function bestHeight(nodes: readonly RolloutNodeView[]): number | null {
  const up = nodes.filter((node) => node.online && node.node_state !== 'down' && !node.left_stopped);
  return medianOf(up.map(({ height }) => height)) ?? medianOf(nodes.map(({ height }) => height));
}

function toneOf({ status, regression, problem }: RolloutNodeView): Tone {
  if (status === 'succeeded') return regression || problem ? 'bad' : 'good';
  if (isInFlight(status)) return 'busy';
  return status === 'failed' || status === 'rolled_back' ? 'bad' : 'dim';
}

/** A node's columns: name, batch, status, phase with elapsed time, and reason. */
export function nodeLine(rollout: RolloutDetail, node: RolloutNodeView, now: Date): Line {
  const since = node.phase_changed_at ?? node.started_at;
  const moving = isInFlight(node.status) && since !== null;
  const time = moving ? ` ${renderDuration(now.getTime() - Date.parse(since))}` : '';
  const phase = node.upgrade_phase === null ? '-' : `${node.upgrade_phase}${time}`;
  const batch = nodeBatchName(rollout, node);
  const missed = missedText(node.missed);
  const notes = [missed && `missed: ${missed}`, watchedText(node, now), nodeMessagesOf(node)].filter(Boolean);
  return line(columns([node.node_name, batch, node.status, phase, notes.join(' · ')]), toneOf(node));
}

/** How many validators sign, and the grids of the first few. */
export function signingLines({ items, counts }: ValidatorPage, width: number): Line[] {
  const [name, , status] = WIDTHS;
  const rows = signingGrids(items, Math.min(TURNS_KEPT, Math.max(10, width - name - status - 4))).flatMap(
    (grid) => grid.rows,
  );
  return [
    line(`${signingCountsText(counts)}   ${legendText(rows.flatMap(({ cells }) => cells))}`),
    ...rows.map(({ validator: { node_name, signing }, cells }) => {
      const found = signing.status;
      const tone = found === 'signing' ? 'good' : found === 'inactive' ? 'dim' : 'bad';
      return line(`${fit(node_name, name)} ${fit(SIGNING_LABELS[found], status)} ${cellsText(cells)}`, tone);
    }),
  ];
}

const WIDTHS = [22, 8, 13, 22] as const;

/** Joins fixed-width cells; the last one takes the remaining width. */
export function columns(cells: readonly string[]): string {
  return cells.map((cell, at) => fit(cell, WIDTHS[at])).join(' ');
}

function fit(text: string, width: number | undefined): string {
  if (width === undefined) return text;
  return text.length > width ? `${text.slice(0, width - 1)}…` : text.padEnd(width);
}

/** Sorts nodes in progress and failed nodes first, because operators look for those. */
export function inOrder(nodes: readonly RolloutNodeView[]): readonly RolloutNodeView[] {
  const rank = ({ status }: RolloutNodeView) =>
    isInFlight(status) ? 0 : status === 'failed' || status === 'rolled_back' ? 1 : status === 'pending' ? 2 : 3;
  return nodes.toSorted((left, right) => rank(left) - rank(right));
}
