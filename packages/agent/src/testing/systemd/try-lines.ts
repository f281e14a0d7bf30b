// Tries a copy of bash with each line, as an agent would, and prints the errors. A test starts it with an agent's rights.
import { requireStarts } from '../../runtime/artifacts/dry-start.ts';
import { findIsolation } from '../../runtime/artifacts/sandbox/trial-sandbox.ts';

const [home = '', uid = '', ...encoded] = process.argv.slice(2);
const { signal } = new AbortController();
const identity = { uid: Number(uid), gid: Number(uid), groups: [], loaderEnv: {}, guessed: false };
const node = { dataDir: home, configRoots: [`${home}/config`] };
const errors: (string | null)[] = [];
// In base64, because systemd expands `$` in arguments.
for (const line of encoded.map((one) => Buffer.from(one, 'base64').toString())) {
  const wanted = { args: ['-c', line], timeoutMs: line.startsWith('sleep') ? 3_000 : 60_000 };
  const tried = requireStarts({ path: `${home}/bin/noded`, wanted, identity, node, signal });
  errors.push(await tried.then(() => null, String));
}
console.log(JSON.stringify({ isolation: await findIsolation(signal), errors }));
