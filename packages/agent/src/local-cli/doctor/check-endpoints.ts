import type { EndpointConfig } from '../../config/probe-fields.ts';
import { authorizationOf } from '../../probes/authorization.ts';
import { causeOf, send } from '../../probes/http-exchange.ts';
import { type Check, type ExaminedComponent, type Finding, ok, trouble, warning } from './finding.ts';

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
  if (status?.state !== 'running')
    return warning(check, found, 'the node is not running: start it and run doctor again');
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
