/**
 * vitest's first global set-up. With its module cache, vitest 4.1 fails to map the stack of an error from a later set-up,
 * and reports that failure instead of the error.
 */
export function setup(): void {
  Reflect.deleteProperty(Error, 'prepareStackTrace');
}
