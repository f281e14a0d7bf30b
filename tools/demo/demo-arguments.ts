import { parseArgs } from 'node:util';
import { DEMO_COMMAND } from './stage/programs.ts';

/** The options of the demo. */
export interface DemoArguments {
  /** Exit when the demo has finished, instead of running until Ctrl-C. */
  readonly exit: boolean;
  /** The file for the JSON report, or null for no report. */
  readonly report: string | null;
  /** Delete the chain, control plane and agents of an earlier run. */
  readonly reset: boolean;
  /** Use the stand-in chain even if CometBFT can be built. */
  readonly standIn: boolean;
}

/** The command line is invalid. The message includes the usage. */
export class DemoUsageError extends Error {
  readonly code = 'demo_usage';
}

export const DEMO_USAGE = `${DEMO_COMMAND} [--exit] [--report FILE] [--reset] [--stand-in]
  --exit         exit when the demo has finished, instead of running until Ctrl-C
  --report FILE  write the results as JSON
  --reset        delete the data of an earlier run and start over
  --stand-in     use the built-in stand-in chain even if Go is available to build CometBFT`;

/** @throws DemoUsageError for an unknown option */
export function parseDemoArguments(argv: readonly string[]): DemoArguments {
  try {
    const { values } = parseArgs({
      args: [...argv],
      options: {
        exit: { type: 'boolean', default: false },
        report: { type: 'string' },
        reset: { type: 'boolean', default: false },
        'stand-in': { type: 'boolean', default: false },
      },
    });
    return { exit: values.exit, report: values.report ?? null, reset: values.reset, standIn: values['stand-in'] };
  } catch (cause) {
    throw new DemoUsageError(`${cause instanceof Error ? cause.message : String(cause)}\n${DEMO_USAGE}`, { cause });
  }
}
