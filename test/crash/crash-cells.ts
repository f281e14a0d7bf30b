import { UPGRADE_ACTION_NAMES } from '@hoodcloud/domain/state/upgrade-phase';
import type { Adapter } from './runtimes.ts';

/** The faults that can hit the agent or its host during an upgrade. */
export const FAULTS = [
  'disk_full',
  'read_only',
  'agent_killed',
  'control_plane_gone',
  'network_cut',
  'power_lost',
] as const;
export type Fault = (typeof FAULTS)[number];

/** One fault: at a named point of an upgrade, under one runtime. */
export interface CrashCell {
  readonly adapter: Adapter;
  readonly fault: Fault;
  /** A fault point of the agent: `before:install_artifact`. */
  readonly point: string;
  /**
   * `good` succeeds unless something interferes. `bad` exits at startup, so the fault hits the rollback. `recalled` is
   * installed and fails its health check, so the fault hits the rollback of a COMPENSATE command.
   */
  readonly release: 'good' | 'bad' | 'recalled';
}

const ACTIONS = [...UPGRADE_ACTION_NAMES];
const UNDONE = [...ACTIONS.filter((name) => name !== 'stop_node').toReversed(), 'stop_node'];

/** Before, in the middle of and after each of the eight steps, and around the writing of the outcome. */
export const FORWARD_POINTS: readonly string[] = [
  ...ACTIONS.flatMap((name) => [`before:${name}`, `during:${name}`, `after:${name}`]),
  'before-outcome',
  'after-outcome',
];

/** Before, in the middle of and after the undo of each step, in the order of the undo. */
export const UNDO_POINTS: readonly string[] = [
  'before-undo',
  ...UNDONE.flatMap((name) => [`before-undo:${name}`, `during-undo:${name}`, `after-undo:${name}`]),
];

/** A requested rollback differs from that of a bad release only in that it stops a healthy node. */
const RECALL_POINTS = [
  'before-undo:start_node',
  'during-undo:start_node',
  'after-undo:start_node',
  'after-undo:install_artifact',
  'before-undo:stop_node',
];

/** Everything that one fault can hit under one runtime. */
export function cellsOf(adapter: Adapter, fault: Fault): CrashCell[] {
  return [
    ...FORWARD_POINTS.map((point): CrashCell => ({ adapter, fault, point, release: 'good' })),
    ...UNDO_POINTS.map((point): CrashCell => ({ adapter, fault, point, release: 'bad' })),
    ...RECALL_POINTS.map((point): CrashCell => ({ adapter, fault, point, release: 'recalled' })),
  ];
}

/** Every `nth` cell. Each adapter and fault starts at a different offset, so that every point is covered. */
export function sampleCells(cells: readonly CrashCell[], nth: number, begin: number): CrashCell[] {
  return cells.filter((_, index) => (index + begin) % nth === 0);
}

/** A cell's name, for tests and files. */
export function nameOf({ adapter, fault, point, release }: CrashCell): string {
  return `${adapter} ${fault} ${release} ${point}`;
}
