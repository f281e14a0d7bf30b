/** Ends the error of a failed rollback that the agent will try again. The control plane recognizes it. */
export const ROLLBACK_WAITS_FOR_DISK = 'the agent finishes the rollback by itself once the disk is writable';
