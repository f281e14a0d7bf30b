import { randomBytes } from 'node:crypto';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { runCollected } from '../bootstrap/run-command.mjs';
import { controlPlaneProgram } from '../build/build-controlplane.mjs';

/** Read by Node itself. */
const NOT_A_SETTING = 'NODE_EXTRA_CA_CERTS';

/**
 * @param {string} folder for the pods' files
 * @returns a function that lays out a pod's volumes as the kubelet would, with made-up Secrets, and runs the production
 *   build's `config check` on its environment; it throws what is wrong
 */
export async function podChecker(folder) {
  const program = join(await controlPlaneProgram(), 'hoodcloud.mjs');
  const secrets = await madeUpSecrets(folder);
  return async ({ containers: [container], volumes }, configMaps) => {
    const root = mkdtempSync(join(folder, 'pod-'));
    for (const { name, mountPath } of container.volumeMounts) {
      const volume = volumes.find((one) => one.name === name);
      mkdirSync(join(root, mountPath), { recursive: true });
      for (const [path, content] of filesOf(volume, secrets, configMaps)) {
        mkdirSync(dirname(join(root, mountPath, path)), { recursive: true });
        writeFileSync(join(root, mountPath, path), content);
      }
    }
    const settings = {};
    for (const { name, value, valueFrom } of container.env) {
      const isPath = value?.startsWith('/');
      if (isPath && name !== 'HOODCLOUD_CONFIG_DIR' && !existsSync(join(root, value))) {
        throw new Error(`${container.name}: ${name} names ${value}, which no volume provides`);
      }
      if (name !== NOT_A_SETTING)
        settings[name] = isPath ? join(root, value) : (value ?? secrets(valueFrom.secretKeyRef.key));
    }
    // As a file, because there a misspelled name is an error, while the environment may hold anything.
    writeFileSync(join(root, 'settings.yaml'), JSON.stringify(settings));
    const args = [program, '--config', join(root, 'settings.yaml'), 'config', 'check'];
    const { code, output } = await runCollected(process.execPath, args, { env: {} });
    if (code !== 0) throw new Error(`${container.name}: config check fails:\n${output}`);
  };
}

function filesOf({ secret, configMap }, secrets, configMaps) {
  if (secret) return secret.items.map(({ key, path }) => [path, secrets(key)]);
  if (!configMap) return [];
  const data = configMaps.find(({ metadata }) => metadata.name === configMap.name)?.data;
  if (data === undefined) throw new Error(`the ConfigMap ${configMap.name} does not exist when its pod starts`);
  return (configMap.items ?? Object.keys(data).map((key) => ({ key, path: key }))).map(({ key, path }) => {
    if (data[key] === undefined) throw new Error(`the ConfigMap ${configMap.name} has no key ${key}`);
    return [path, data[key]];
  });
}

/** @returns the content for a Secret's key */
async function madeUpSecrets(folder) {
  const [key, certificate] = [join(folder, 'tls.key'), join(folder, 'tls.crt')];
  const request = 'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -subj /CN=check'.split(' ');
  const { code, output } = await runCollected('openssl', [...request, '-keyout', key, '-out', certificate]);
  if (code !== 0) throw new Error(`openssl:\n${output}`);
  const known = {
    'tls.key': readFileSync(key, 'utf8'),
    'tls.crt': readFileSync(certificate, 'utf8'),
    'ca.crt': readFileSync(certificate, 'utf8'),
    uri: 'postgresql://app:secret@postgres:5432/app',
  };
  return (name) => known[name] ?? randomBytes(32).toString('base64');
}
