/** Prints every breaking change of the work tree since each release; exits with 1 if there is one. */
import { ROOT } from '../bootstrap/paths.mjs';
import { SetupError } from '../bootstrap/setup-error.mjs';
import { readInterfaces } from './interfaces.ts';
import { breaksSince } from './release-interfaces.ts';
import { RELEASES } from './release-tree.ts';

try {
  const current = await readInterfaces(ROOT);
  for (const release of RELEASES) {
    const breaks = await breaksSince(release, current);
    if (breaks.length === 0) continue;
    console.error(
      `${breaks.join('\n')}\n\nThese changes break users of ${release}. Only optional additions are allowed.\n`,
    );
    process.exitCode = 1;
  }
} catch (error) {
  if (!(error instanceof SetupError)) throw error;
  console.error(`${error.message}\nWhat to do: ${error.advice}`);
  process.exitCode = 1;
}
