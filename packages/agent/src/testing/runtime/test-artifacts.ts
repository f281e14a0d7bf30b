import { randomUUID } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import type { ArtifactBehaviour } from '../conformance/contract-case.ts';

/**
 * A real executable for tests: a copy of the shell with its behaviour appended as the last line. Each one has a unique
 * SHA-256, and `/proc/<pid>/exe` is the artifact itself. It runs `TEST_NODE_SCRIPT`.
 */
export async function testArtifact(behaviour: ArtifactBehaviour): Promise<Buffer> {
  return Buffer.concat([await readFile('/bin/sh'), Buffer.from(`\n${randomUUID()}\n${behaviour}\n`)]);
}

/**
 * The script that a test artifact runs. An image takes its behaviour from BEHAVIOUR, and a file from its last line. A
 * `slow_to_stop` artifact exits once the file MAY_STOP exists, by default `may-stop` next to the script.
 */
export const TEST_NODE_SCRIPT = `
echo "node starts"
if grep -qs refuse-me etc/config.toml; then echo "panic: config refused"; exit 4; fi
case "\${BEHAVIOUR:-$(tail -n 1 /proc/$$/exe)}" in
  crashes) echo "panic: bad data"; exit 3 ;;
  slow_to_stop) trap 'echo "node stops"; until [ -e "\${MAY_STOP:-\${0%/*}/may-stop}" ]; do sleep 0.1; done; exit 0' TERM ;;
  *) trap 'echo "node stops"; exit 0' TERM ;;
esac
while :; do
  sleep 3600 &
  wait $!
done
`;
