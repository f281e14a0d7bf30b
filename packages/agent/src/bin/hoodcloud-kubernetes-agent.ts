#!/usr/bin/env node
import { KubeConfig } from '@kubernetes/client-node';
import { Command } from 'commander';
import { pino } from 'pino';
import { AGENT_VERSION } from '../connection/agent-version.ts';
import type { NamespaceSettings } from '../namespace/namespace-settings.ts';
import { runNamespace } from '../namespace/run-namespace.ts';
import { ClusterApi } from '../runtime/kubernetes/cluster-api.ts';

// A program of its own, so that the agent of a host does not contain the Kubernetes client.
const { namespace, ...settings } = new Command('hoodcloud-kubernetes-agent')
  .description('Upgrades the blockchain nodes in the StatefulSets of one namespace. Its Helm chart runs it.')
  .version(AGENT_VERSION)
  .requiredOption('--namespace <name>', 'the namespace that it runs in')
  .requiredOption('--gateway <host:port>', 'the address of the gateway')
  .option('--fingerprint <sha256>', "the fingerprint of the gateway's CA (default: the public CAs are trusted)")
  .requiredOption('--token-file <file>', 'a file with an enrollment token')
  .requiredOption('--state-dir <directory>', 'a persistent volume for credentials and upgrade records')
  .option('--observe', 'join read-only: the agent refuses every change', false)
  .parse()
  .opts<NamespaceSettings & { namespace: string }>();

const config = new KubeConfig();
config.loadFromCluster();
// The next start finishes an upgrade that is in progress, and a node may be down until then.
for (const name of ['SIGTERM', 'SIGINT'] as const) process.once(name, () => process.exit(0));
const log = pino({
  base: null,
  timestamp: pino.stdTimeFunctions.isoTime,
  formatters: { level: (level) => ({ level }) },
});
await runNamespace(new ClusterApi(config, namespace), settings, log);
