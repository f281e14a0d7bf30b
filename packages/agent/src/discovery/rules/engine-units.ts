import { basename } from 'node:path';
import { leadingCommands, optionValues } from '../commands/arguments.ts';
import type { Invocation } from '../commands/invocation.ts';
import type { Service } from '../facts/host-facts.ts';

/** A unit that runs a container with the `docker` or `podman` command. */
export interface EngineUnit {
  readonly unit: Service;
  readonly args: readonly string[];
  /** It creates the container at every start, as opposed to starting an existing one. */
  readonly creates: boolean;
}

export function engineUnitOf(unit: Service, configured: readonly Invocation[]): EngineUnit | null {
  for (const { program, args } of unit.container === null ? configured : []) {
    const verbs = leadingCommands(args.filter((word) => word !== 'container'));
    if (!/^(docker|podman)$/.test(basename(program))) continue;
    if (verbs.includes('run') || verbs.includes('start')) return { unit, args, creates: verbs.includes('run') };
  }
  return null;
}

export function runsContainer({ args, creates }: EngineUnit, { runtime, container }: Service): boolean {
  if (runtime?.type !== 'docker' || container === null) return false;
  if (!creates) return args.includes(runtime.container);
  const [name] = optionValues(args, 'name');
  return name ? name === runtime.container : args.includes(container.image);
}

/** Continues a sentence about the unit. */
export const RECREATES =
  'creates its container at every start, which would undo an upgrade. Run the container with Compose or a restart policy instead.';
