import type { Host } from '@hoodcloud/testkit/host-lab/lab-host';
import { JsonServer } from '@hoodcloud/testkit/json-server';
import type { ChainFiles, LayoutLab } from './layout-lab.ts';
import { startTinyService, type TinyService, tinyChain } from './tiny-service.ts';

export interface JsonNode extends TinyService {
  readonly server: JsonServer;
}

/**
 * A tiny node in a forking unit that has no metrics page and answers only JSON-RPC. A release that makes no block says
 * that it is syncing.
 * @param endpoints further endpoints of its component
 */
export async function startJsonNode(
  lab: LayoutLab,
  host: Host,
  name: string,
  endpoints: object = {},
): Promise<JsonNode> {
  const service = await startTinyService(lab, host, {
    name,
    execStart: (command) => `/bin/sh -c '${command} & echo $$! >/run/${name}/pid'`,
    settings: `Type=forking\nPIDFile=/run/${name}/pid\nRuntimeDirectory=${name}`,
  });
  const server = await JsonServer.listen(() => {
    const syncing = service.starts().at(-1)?.endsWith('stalls');
    return [200, { result: { blocks: service.height(), syncing } }];
  }, lab.hosts.controlAddress);
  const { metrics_url: _, ...rest } = service.component;
  return { ...service, server, component: { ...rest, endpoints: { rpc: { url: server.url }, ...endpoints } } };
}

/** The files of a JSON node's chain. */
export function jsonChain(name: string, health: Readonly<Record<string, unknown>> = {}): ChainFiles {
  return tinyChain([name], {
    probes: [{ rpc: 'getblockchaininfo', values: { height: 'result.blocks', syncing: 'result.syncing' } }],
    healthy_expression: 'metrics.height > 0',
    synced_expression: 'metrics.syncing == 0',
    height_metric: 'height',
    ...health,
  });
}
