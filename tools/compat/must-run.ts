import { runCollected } from '../bootstrap/run-command.mjs';
import { SetupError } from '../bootstrap/setup-error.mjs';

/** @returns the program's standard output @throws SetupError when it fails */
export async function mustRun(program: string, args: string[], cwd: string): Promise<string> {
  const { code, output, stdout } = await runCollected(program, args, { cwd });
  if (code === 0) return stdout;
  throw new SetupError(
    `${program} ${args.join(' ')} failed:\n${output.trimEnd()}`,
    'fix that error and run this again.',
  );
}
