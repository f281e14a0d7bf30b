/** A path without `.` and repeated slashes, for comparing. `..` stays, because it may follow a symlink. */
export function plainPath(path: string): string {
  return path
    .split('/')
    .filter((part, index) => part !== '.' && (part !== '' || index === 0))
    .join('/');
}
