import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createApiKey } from '@hoodcloud/controlplane/auth/api-keys';
import { OwnStores } from '../stack/stores.ts';
import { CHAIN, startMixedChain } from './cometbft-pods.ts';
import { NAMESPACE } from './lab-cluster.ts';
import { MixedLab } from './mixed-lab.ts';

// `npm run test:deploy -- lab`: what the Kubernetes tutorial starts from, until the process is interrupted.
const interrupted = Promise.race([once(process, 'SIGINT'), once(process, 'SIGTERM')]);
const lab = new MixedLab();
try {
  await lab.open(['host-1', 'host-2'], await OwnStores.start());
  const { releases } = await startMixedChain(lab);
  const bin = join(lab.folder, 'bin');
  mkdirSync(bin);
  const script = (name: string, line: string) =>
    writeFileSync(join(bin, name), `#!/bin/sh\n${line}\n`, { mode: 0o755 });
  script('hoodctl', `exec ${lab.programs.hoodctl.join(' ')} "$@"`);
  for (const host of lab.hosts) {
    const shell = 'env -i PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin HOME=/root sh -c "$*"';
    script(host.name, `exec nsenter -t ${await host.pid()} -m -u -i -n -p -C -- ${shell}`);
  }
  const { key } = await createApiKey(lab.plane.db, { name: 'operator', createdBy: 'lab' });
  const variables = {
    ...lab.cluster.env,
    PATH: `${bin}:${lab.cluster.env.PATH}`,
    HOODCLOUD_URL: lab.plane.url,
    HOODCLOUD_API_KEY: key,
    REGISTRY: lab.cluster.registry.address,
  };
  const file = join(lab.folder, 'env');
  const exports = Object.entries(variables).map(([name, value]) => `export ${name}='${value}'\n`);
  writeFileSync(file, `${exports.join('')}unset HTTP_PROXY HTTPS_PROXY http_proxy https_proxy\n`, { mode: 0o600 });
  console.log(`The lab is ready, and nothing has joined. In another shell: . ${file}
That gives you hoodctl, kubectl and helm. \`host-1 COMMAND\` and \`host-2 COMMAND\` run a command on a host.
The chain ${CHAIN} has a validator on each host, and two in the StatefulSet validator of the namespace ${NAMESPACE}.
The agent's image is ${lab.image}. The registry speaks plain HTTP, so hoodctl upgrade needs --allow-http.
The chain runs the first of these releases, and the last crashes on its data:`);
  for (const { image, path } of Object.values(releases)) console.log(`  --image ${image} --file ${path}`);
  console.log(`To end the lab, press Ctrl-C or run: kill ${process.pid}`);
  await interrupted;
} finally {
  await lab.dispose();
}
