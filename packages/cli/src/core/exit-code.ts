/** Exit codes, documented in `hoodctl --help` and docs/reference/hoodctl.md. */
export const EXIT = {
  /** The command succeeded. */
  done: 0,
  /** It failed, or was refused. */
  failed: 1,
  /** The command line is wrong; nothing was sent. */
  usage: 2,
  /** The rollout is paused or waiting for approval, so an operator must act. */
  needsPerson: 3,
  /** The plan would change nodes. */
  planWouldChange: 4,
  /** `--timeout` expired; the work continues on the server. */
  timedOut: 5,
  /** The user quit a watch with `q` or Ctrl-C. Shells use this code for SIGINT. */
  left: 130,
} as const;
export type ExitCode = (typeof EXIT)[keyof typeof EXIT];
