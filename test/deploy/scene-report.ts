const began = Date.now();
let passed = 0;

/** Runs one step of a deployment test and prints its time. */
export async function scene<T>(name: string, play: () => Promise<T>): Promise<T> {
  const start = Date.now();
  const result = await play();
  passed += 1;
  const seconds = (since: number) => ((Date.now() - since) / 1000).toFixed(0);
  console.log(`✓ ${name} (${seconds(start)} s; ${seconds(began)} s since the start)`);
  return result;
}

/** Prints the totals and sets the exit code. The first failure ends a run. */
export function conclude(failed: 0 | 1): void {
  console.log(`${passed} passed, ${failed} failed`);
  process.exitCode = failed;
}
