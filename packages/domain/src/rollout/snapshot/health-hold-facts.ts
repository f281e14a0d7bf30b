/** A node whose health check can neither pass nor fail it, and waits for a person. */
export interface StalledCheck {
  readonly nodeId: string;
  /** What the check is waiting for, as a message. */
  readonly why: string;
}

/** A node that was synced before its upgrade, passed its health check and is still syncing. */
export interface CatchingUp {
  readonly nodeId: string;
  readonly batchIndex: number;
  /** Epoch milliseconds at which the rollout stops waiting and pauses. */
  readonly deadline: number;
}
