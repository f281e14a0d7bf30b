import { access, constants, stat } from 'node:fs/promises';
import { dirname } from 'node:path';
import type { EndpointConfig } from '../../config/probe-fields.ts';
import { describeError } from '../../errors/agent-error.ts';
import { followLinks } from '../../host/atomic-file.ts';
import { requireFreeSpace } from '../../host/free-space.ts';
import { isCrashing } from '../../lifecycle/crash-loop.ts';
import { authorizationOf } from '../../probes/authorization.ts';
import { causeOf, send } from '../../probes/http-exchange.ts';
import { type Check, type ExaminedComponent, type Finding, ok, trouble, warning } from './finding.ts';

/** The files that an upgrade creates: download, backup, configs and their temporary copies. */
const FILES_OF_AN_UPGRADE = 64;
/** A node that was restarted within this time may be in a crash loop. */
const STABLE_MS = 60_000;

/** Checks that each component's runtime responds, its directories are writable, and there is space to upgrade. */
export const checkComponents: Check = async ({ components }) => (await Promise.all(components.map(examine))).flat();

async function examine(component: ExaminedComponent): Promise<Finding[]> {
  return [await runtime(component), ...(await folders(component)), ...(await room(component))];
}

async function runtime({ config, adapter, status, statusError }: ExaminedComponent): Promise<Finding> {
  const check = `${config.binary_name} runtime`;
  const service = `${adapter.runtimeType} ${adapter.serviceName()}`;
  if (status === null) {
    const todo = 'check that the runtime is running on this host and that the configuration names the right service';
    return trouble(check, `the status of ${service} can't be read: ${statusError}`, todo);
  }
  if (status.installedChecksum === null) {
    const todo = 'install the binary or create the container, or correct the configuration';
    return trouble(check, `nothing is installed for ${service}`, todo);
  }
  const { runningChecksum, installedChecksum, state } = status;
  if (runningChecksum !== null && runningChecksum !== installedChecksum) {
    const todo = `restart ${adapter.serviceName()} when convenient, or check that its start command uses install_path`;
    return trouble(check, `${service} runs ${runningChecksum} while ${installedChecksum} is installed`, todo);
  }
  if (await isCrashing(status, STABLE_MS)) {
    const found = state === 'running' && !status.crashed ? 'was restarted after a crash a moment ago' : 'has crashed';
    return warning(check, `${service} ${found}`, 'read its log');
  }
  return ok(check, `${service} is ${state}`);
}

async function folders({ config }: ExaminedComponent): Promise<Finding[]> {
  const check = `${config.binary_name} folders`;
  const wanted = [config.data_dir, ...config.config_roots];
  if (config.install_path !== null) wanted.push(dirname(await followLinks(config.install_path)));
  const failedCriteria = await Promise.all(wanted.map((folder) => unwritable(check, folder)));
  const found = failedCriteria.filter((finding) => finding !== null);
  return found.length > 0 ? found : [ok(check, `writable: ${wanted.join(', ')}`)];
}

async function unwritable(check: string, folder: string): Promise<Finding | null> {
  try {
    if (!(await stat(folder)).isDirectory())
      return trouble(check, `${folder} is not a directory`, 'correct the configuration');
    await access(folder, constants.W_OK);
    return null;
  } catch (error) {
    const todo = 'create it, mount it writable, or correct the configuration';
    return trouble(check, `${folder} can't be written: ${describeError(error).message}`, todo);
  }
}

/** Assumes a release of the current size: twice that next to the binary for the download, plus a backup. */
async function room({ config }: ExaminedComponent): Promise<Finding[]> {
  const check = `${config.binary_name} space`;
  try {
    const target = config.install_path === null ? null : await followLinks(config.install_path);
    const size = target === null ? 0 : (await stat(target)).size;
    if (target !== null) await requireFreeSpace(dirname(target), 2 * size, FILES_OF_AN_UPGRADE);
    await requireFreeSpace(config.backup_dir ?? config.data_dir, size, FILES_OF_AN_UPGRADE);
    return [ok(check, 'there is enough space for another upgrade of this size')];
  } catch (error) {
    return [trouble(check, describeError(error).message, 'free some space before the next upgrade')];
  }
}

const TIMEOUT_MS = 5_000;

/** Sends one GET to each endpoint. Only the control plane knows the probes, so any answer of the node itself counts. */
export const checkEndpoints: Check = ({ components }) =>
  Promise.all(
    components.flatMap((component) => {
      const { endpoints = {}, metrics_url: url } = component.config;
      const metrics = url === null ? [] : [tryEndpoint(component, 'metrics', { url })];
      return [...Object.entries(endpoints).map(([name, one]) => tryEndpoint(component, name, one)), ...metrics];
    }),
  );

async function tryEndpoint(
  { config, status }: ExaminedComponent,
  name: string,
  endpoint: EndpointConfig,
): Promise<Finding> {
  const check = `${config.binary_name} ${name} endpoint`;
  // The rest of a URL may hold a password or an API key.
  const { origin } = new URL(endpoint.url);
  const problem = await problemOf(name, endpoint);
  if (problem === null) return ok(check, `${origin} answers`);
  const found = `${origin} ${problem}`;
  if (name === 'reference') return warning(check, found, 'check that server, or correct the endpoint in agent.yaml');
  if (status === null || status.held) return warning(check, found, 'see the findings about its runtime and its hold');
  if (status.state !== 'running') {
    // It may be a former validator, and no other way to start it looks for a second signer.
    const start = `hoodcloud-agent start-node ${config.binary_name}`;
    const todo = `the node is not running, and \`hoodcloud-agent status\` says if it must stay down; if it should run: ${start}`;
    return warning(check, found, todo);
  }
  const todo =
    'wait if the node is starting; if the port has changed, run `hoodcloud-agent refresh`; otherwise correct its URL or auth in agent.yaml';
  return trouble(check, found, todo);
}

async function problemOf(name: string, { url, auth }: EndpointConfig): Promise<string | null> {
  const signal = AbortSignal.timeout(TIMEOUT_MS);
  try {
    const headers = auth ? { authorization: await authorizationOf(auth) } : {};
    const target = new URL(url);
    const selfSigned = name.startsWith('keymanager') && /^(localhost|127\.[\d.]+|\[::1\])$/.test(target.hostname);
    const response = await send(target, signal, { headers, remote: name === 'reference', selfSigned });
    response.destroy();
    const { statusCode = 0 } = response;
    const isWrong = name === 'metrics' ? statusCode !== 200 : [401, 403, 502, 504].includes(statusCode);
    return isWrong ? `answered ${statusCode}` : null;
  } catch (error) {
    return causeOf(error, signal, TIMEOUT_MS);
  }
}
