import { create } from '@bufbuild/protobuf';
import { ProbeSchema } from '@hoodcloud/contracts/wire/agent-v1';
import { namingFailure } from '../probes/http-exchange.ts';
import { askProbe, probeName } from '../probes/json-probe.ts';
import type { SigningSource } from './signing-reader.ts';

const TIMEOUT_MS = 10_000;

export interface NodeRequest {
  /** A JSON-RPC method, or a GET path if it starts with a slash. */
  readonly name: string;
  readonly params?: readonly unknown[];
  readonly acceptedErrorCodes?: number[];
}

/** Sends a request and reads its response's body. @throws ProbeFailure that names the request */
export type AskNode = <Value>(request: NodeRequest, read: (body: unknown) => Value) => Promise<Value>;

/** Asks the endpoint to which the profile sends one of these methods or paths; null if it sends none. */
export function nodeProbedBy({ component, probes }: SigningSource, names: readonly string[]): AskNode | null {
  const known = probes.find(({ method, path }) => names.includes(method || path));
  const endpoint = known && component.probes.endpoint(known.endpoint);
  if (!known || !endpoint) return null;
  return async ({ name, params = [], acceptedErrorCodes = [] }, read) => {
    const target = name.startsWith('/') ? { path: name } : { method: name, paramsJson: JSON.stringify(params) };
    const probe = create(ProbeSchema, { endpoint: known.endpoint, acceptedErrorCodes, ...target });
    return namingFailure(probeName(probe), TIMEOUT_MS, async (signal) =>
      read((await askProbe(probe, { ...endpoint, allow: [name] }, signal)).body),
    );
  };
}
