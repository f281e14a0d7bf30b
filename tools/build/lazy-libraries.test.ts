import { execFile, execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { ROOT } from '../bootstrap/paths.mjs';
import { bundlePrograms } from './build-controlplane.mjs';

const ARCHIVE = join(ROOT, 'packages/agent/src/runtime/artifacts/archive');
const PROGRAM = `
  import { proxiedFetch } from '${ROOT}/packages/contracts/src/network/proxied-fetch.ts';
  import { decompress } from '${ARCHIVE}/decompress.ts';
  import { walkZip } from '${ARCHIVE}/walk-zip.ts';
  const [what, path] = process.argv.slice(2);
  if (what === 'fetch') console.log(await (await proxiedFetch({ http_proxy: path })('http://releases.test/')).text());
  else if (what === 'zip') await walkZip({ path, url: path, signal: AbortSignal.any([]) }, ({ name }) => console.log(name));
  else for await (const chunk of decompress(path, what)) console.log(String(Buffer.from(chunk)));
`;
const folder = mkdtempSync(join(tmpdir(), 'hoodcloud-lazy-libraries-'));

/** Without a PATH, the libraries stand in for the host's decompressors. */
async function run(...args) {
  const options = { cwd: folder, env: { PATH: folder } };
  return (await promisify(execFile)(process.execPath, ['program.mjs', ...args], options)).stdout.trim();
}

beforeAll(async () => {
  writeFileSync(join(folder, 'program.ts'), PROGRAM);
  writeFileSync(join(folder, 'node'), 'a release');
  await bundlePrograms(folder, [join(folder, 'program.ts')]);
});
afterAll(() => rmSync(folder, { recursive: true }));

it('the bundled control plane makes requests with undici, as it does for HTTPS', async () => {
  await using proxy = createServer((request, response) => response.end(request.url));
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  expect(await run('fetch', `http://127.0.0.1:${proxy.address().port}`)).toBe('http://releases.test/');
});

it.each([
  ['zip', ['zip', 'node.zip', 'node'], 'node'],
  ['xz', ['xz', '--keep', 'node'], 'a release'],
  ['bz2', ['bzip2', '--keep', 'node'], 'a release'],
  ['zst', ['zstd', '--quiet', 'node'], 'a release'],
])('the bundled control plane reads %s', async (format, [packer, ...args], content) => {
  execFileSync(packer, args, { cwd: folder });
  expect(await run(format, `node.${format}`)).toBe(content);
});
