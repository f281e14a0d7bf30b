import type { Command } from 'commander';

/** A subcommand of `rollout`, `group` or `plan` whose first argument names one of them. */
export function commandWithId(parent: Command, name: string, description: string): Command {
  return parent.command(name).argument('<id>', `the ${parent.name()}, or "latest"`).description(description);
}

/** A subcommand whose first argument names a node. */
export function commandWithNode(parent: Command, name: string, description: string): Command {
  return parent.command(name).argument('<node>', 'name or id').description(description);
}

export interface ActionFlags {
  readonly reason?: string;
  readonly dryRun?: boolean;
  readonly watch?: boolean;
}

/** A subcommand that requests an action, such as `start` or `pause`. */
export function actionCommand(parent: Command, name: string, description: string): Command {
  return commandWithId(parent, name, description)
    .option('--reason <text>', 'reason, recorded in the audit log')
    .option('--dry-run', 'check whether the action is allowed, without performing it')
    .option('--watch', 'watch the progress');
}
