/** What clients log before they exit for a doppelganger: Lighthouse and Lodestar, Nimbus, Prysm, and Teku. */
const DOPPELGANGER =
  /Doppelganger\(s\) detected|Doppelganger detection triggered|Duplicate instances exists in the network|Validator doppelganger detected\. Public keys/;

/** Whether a client's last log lines say that it has found its keys in use elsewhere. */
export function reportsDoppelganger(lines: readonly string[]): boolean {
  return lines.some((line) => DOPPELGANGER.test(line));
}
