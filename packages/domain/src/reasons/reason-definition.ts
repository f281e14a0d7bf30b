/** How much a reason matters to the one who reads it. */
export type ReasonSeverity = 'info' | 'warning' | 'critical';

export interface ReasonDefinition {
  readonly severity: ReasonSeverity;
  /** The message template. `{name}` is filled from the reason's parameters. */
  readonly sentence: string;
}
