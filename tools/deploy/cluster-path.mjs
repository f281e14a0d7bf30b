import { delimiter, dirname } from 'node:path';
import { preparePackages } from '../verbs/test/tiers.mjs';
import { kubernetesProgram } from './api-server.mjs';

/**
 * Installs what test/deploy/cluster.sh runs.
 * @returns {Promise<string>} a PATH with those programs
 */
export async function clusterPath() {
  await preparePackages({ 'containernetworking-plugins': '/usr/lib/cni/bridge' });
  const path = [process.env.PATH];
  for (const program of ['helm', 'etcd', 'kube-apiserver', 'kubelet', 'kubectl']) {
    path.push(dirname(await kubernetesProgram(program)));
  }
  return path.join(delimiter);
}
