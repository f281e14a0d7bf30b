export interface ProcessRuntimeConfig {
  readonly type: 'process';
  /** The binary and its arguments. */
  readonly command: readonly string[];
  readonly cwd: string | null;
  readonly env: Readonly<Record<string, string>>;
  /** Name or number; by default the agent's own user. */
  readonly user: string | null;
  readonly stop_signal: 'SIGTERM' | 'SIGINT';
  readonly restart_delay_ms: number;
  /** Start the node with the agent, unless an operator has stopped it. */
  readonly autostart: boolean;
}
