/** Prints every breaking change of the work tree since the release; exits with 1 if there is one. */
import { ROOT } from '../bootstrap/paths.mjs';
import { SetupError } from '../bootstrap/setup-error.mjs';
import { findBreaks } from './find-breaks.ts';
import { readInterfaces } from './interfaces.ts';
import { readReleaseInterfaces } from './release-interfaces.ts';
import { checkOutRelease, RELEASE } from './release-tree.ts';

async function breaksSinceRelease(): Promise<string[]> {
  const release = await checkOutRelease();
  try {
    return await findBreaks(...(await Promise.all([readReleaseInterfaces(release), readInterfaces(ROOT)])));
  } finally {
    release.dispose();
  }
}

try {
  const breaks = await breaksSinceRelease();
  if (breaks.length > 0) {
    console.error(
      `${breaks.join('\n')}\n\nThese changes break users of ${RELEASE.version}. Only optional additions are allowed.`,
    );
    process.exitCode = 1;
  }
} catch (error) {
  if (!(error instanceof SetupError)) throw error;
  console.error(`${error.message}\nWhat to do: ${error.advice}`);
  process.exitCode = 1;
}
