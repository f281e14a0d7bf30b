/** Input of `RolloutWorkflow`; a change of its shape gets the next version. */
export interface RolloutInput {
  readonly version: 1;
  readonly rolloutId: string;
  /** Directly signaled controls that the previous run did not store. */
  readonly controlsByHand?: readonly { readonly id: string; readonly kind: string }[];
}

/** Input of `UpgradeNodeWorkflow`; a change of its shape gets the next version. */
export interface UpgradeNodeInput {
  readonly version: 1;
  readonly rolloutId: string;
  readonly nodeId: string;
  readonly attempt: number;
}

/** Input of `RolloutGroupWorkflow`; a change of its shape gets the next version. */
export interface RolloutGroupInput {
  readonly version: 1;
  readonly groupId: string;
  /** Directly signaled controls that the previous run did not store. */
  readonly controlsByHand?: readonly { readonly id: string; readonly kind: string }[];
}

/** Marks a signal from the relay, whose control is already stored. A signal without it was sent directly. */
export interface SignalMark {
  readonly stored: true;
}
