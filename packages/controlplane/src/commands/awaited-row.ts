/** What the workflow of an attempt was waiting for. */
export interface AwaitedRow {
  readonly id: string;
  readonly workflow_id: string;
  /** No gateway has sent the upgrade command, so the host cannot have acted on it. */
  readonly undelivered: boolean;
}
