/** Why a node is stopped or started. `guard-texts.ts` describes each purpose and each guard. */
export const PURPOSES = [
  'upgrade',
  'retry',
  'rollback',
  'late',
  'fork',
  'arming',
  'swapped',
  'halt_height',
  'halt_height_due',
  'undo',
  'by_hand',
  'reconnect',
] as const;
export type Purpose = (typeof PURPOSES)[number];

type Cells<Columns> = { readonly [Column in keyof Columns]: boolean };
/** One cell for each purpose, so that a new purpose does not compile until every guard has an answer for it. */
type Row = Cells<typeof PURPOSES>;

const Y = true;
const _ = false;

/** The control plane's guards, in the order in which their reasons are reported. */
// biome-ignore format: the columns are aligned
const GATES = {
  //                     upgrade  retry  rollback  late  fork  arming  swapped  halt_height  halt_height_due  undo  by_hand  reconnect
  chain_halted:         [Y,       _,     _,        _,    _,    _,      _,       Y,           _,               _,    _,       _],
  chain_yielded:        [Y,       Y,     Y,        Y,    Y,    _,      Y,       Y,           _,               _,    _,       _],
  catching_up:          [Y,       _,     _,        Y,    Y,    _,      _,       _,           _,               _,    _,       _],
  upgraded_nodes:       [Y,       _,     _,        _,    _,    _,      _,       _,           _,               _,    _,       _],
  trust:                [Y,       Y,     _,        Y,    Y,    Y,      _,       _,           _,               _,    _,       _],
  freeze:               [Y,       Y,     _,        Y,    Y,    Y,      _,       Y,           _,               _,    _,       _],
  maintenance_window:   [Y,       Y,     _,        Y,    Y,    Y,      _,       Y,           _,               _,    _,       _],
  scheduled_start:      [Y,       _,     _,        Y,    Y,    Y,      _,       _,           _,               _,    _,       _],
  scheduled_height:     [Y,       _,     _,        Y,    Y,    _,      _,       _,           _,               _,    _,       _],
  fork_ahead:           [Y,       Y,     _,        Y,    Y,    _,      _,       _,           _,               _,    _,       _],
  staging_ahead:        [Y,       _,     _,        _,    Y,    _,      _,       _,           _,               _,    _,       _],
  activation_on_host:   [Y,       _,     _,        _,    Y,    _,      _,       _,           _,               _,    _,       _],
  node_quarantined:     [Y,       Y,     Y,        Y,    Y,    Y,      Y,       Y,           Y,               _,    _,       Y],
  node_held:            [Y,       Y,     Y,        Y,    Y,    Y,      _,       Y,           _,               _,    _,       Y],
  node_busy:            [Y,       Y,     Y,        Y,    Y,    _,      Y,       Y,           Y,               _,    _,       Y],
  agent_offline:        [Y,       Y,     Y,        Y,    Y,    _,      _,       _,           _,               _,    _,       Y],
  on_duty:              [Y,       Y,     _,        Y,    _,    _,      _,       Y,           _,               _,    _,       _],
  quorum_guard:         [Y,       Y,     Y,        Y,    _,    _,      _,       Y,           Y,               _,    _,       _],
  out_of_rotation:      [Y,       Y,     Y,        Y,    _,    _,      _,       Y,           _,               _,    _,       _],
  disruption_budget:    [Y,       Y,     Y,        Y,    _,    _,      _,       Y,           _,               _,    _,       _],
  max_in_flight:        [Y,       Y,     Y,        Y,    Y,    _,      _,       _,           _,               _,    _,       _],
} satisfies Record<string, Row>;

// biome-ignore format: the columns are aligned
const GUARDS = {
  ...GATES,
  //                     upgrade  retry  rollback  late  fork  arming  swapped  halt_height  halt_height_due  undo  by_hand  reconnect
  host_checks:          [Y,       Y,     Y,        Y,    _,    Y,      _,       Y,           Y,               _,    _,       _],
  running_release:      [Y,       Y,     _,        Y,    _,    _,      _,       Y,           Y,               _,    _,       Y],
  drain:                [Y,       Y,     Y,        Y,    _,    _,      _,       Y,           Y,               Y,    Y,       Y],
  signing_moment:       [Y,       Y,     _,        Y,    _,    _,      _,       Y,           _,               _,    _,       _],
  duty_checks:          [Y,       Y,     _,        Y,    _,    _,      _,       Y,           Y,               _,    _,       _],
  run_intent:           [Y,       Y,     Y,        Y,    Y,    Y,      Y,       Y,           Y,               Y,    _,       Y],
  duplicate_key:        [Y,       Y,     Y,        Y,    Y,    Y,      Y,       Y,           Y,               Y,    Y,       Y],
  earlier_signer:       [Y,       Y,     Y,        Y,    _,    _,      Y,       Y,           Y,               Y,    Y,       Y],
} satisfies Record<string, Row>;

export type StartGateName = keyof typeof GATES;
export type Guard = keyof typeof GUARDS;
export const START_GATE_NAMES = Object.keys(GATES) as readonly StartGateName[];

/** Whether a guard is asked for this purpose. No guard has exceptions for purposes of its own. */
export function applies(guard: Guard, purpose: Purpose): boolean {
  return GUARDS[guard][PURPOSES.indexOf(purpose)] !== false;
}
