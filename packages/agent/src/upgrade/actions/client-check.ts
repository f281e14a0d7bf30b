import { readFile } from 'node:fs/promises';
import { basename, dirname, isAbsolute, join } from 'node:path';
import type { Preset, Query, Recognition } from '@hoodcloud/contracts/presets/clients/preset';
import { presetNamed } from '@hoodcloud/contracts/presets/presets';
import { RECOGNITIONS } from '@hoodcloud/contracts/presets/recognitions';
import { applies } from '@hoodcloud/domain/guards/guard-table';
import { optionValues } from '../../discovery/commands/arguments.ts';
import { variablesOf } from '../../discovery/commands/unit-command.ts';
import { type ClientFacts, forkSign, needsBinaryBanner } from '../../discovery/rules/fork-signs.ts';
import { AgentError } from '../../errors/agent-error.ts';
import { resolveLinks } from '../../host/resolve-links.ts';
import { probeOf } from '../../probes/component-probes.ts';
import { query, valueAt } from '../../probes/json-request.ts';
import type { ActionParams } from '../executor/action.ts';

export type ClientCheck = Pick<
  ActionParams,
  'preset' | 'probes' | 'healthProbes' | 'artifact' | 'purpose' | 'signal'
> & {
  readonly runtime: Pick<ActionParams['runtime'], 'status' | 'installedOutput' | 'listedPaths'>;
};

const TIMEOUT_MS = 3_000;

/**
 * Compares what runs with the component's preset. Discovery does so too, but a host may have joined before it did, or
 * may have changed since.
 * @returns notes for the plan
 * @throws AgentError `client_mismatch`
 */
export async function checkClient(check: ClientCheck): Promise<string[]> {
  const preset = presetNamed(check.preset);
  const client = RECOGNITIONS.find((one) => one.preset === check.preset);
  if (preset === null || client === undefined || !applies('host_checks', check.purpose)) return [];
  const [facts, notes] = await Promise.all([factsOf(client, check), heightNotes(preset, check)]);
  requireFilesInUse(client, preset, facts.args, check);
  const sign = forkSign(client, facts);
  if (sign === null) return notes;
  if (sign.isCertain && isPublishedBy(preset, check.artifact.url)) {
    throw new AgentError(
      'client_mismatch',
      `the node ${sign.text}, so it runs a fork of ${preset.title}, which this release would replace with the original. Name a release of the fork with --github, --url or --image. To change clients on purpose, use --file or a copy of the image`,
    );
  }
  return [
    ...notes,
    `the node ${sign.text}, so it may run a fork of ${preset.title}: make sure that this release is of the same client`,
  ];
}

async function factsOf(client: Recognition, { runtime, probes, signal }: ClientCheck): Promise<ClientFacts> {
  const { nodeProcess, mainPid } = await runtime.status();
  const pid = nodeProcess?.pid ?? mainPid;
  // The process may exit at any moment.
  const words = async (name: string): Promise<string[]> =>
    pid === null ? [] : (await readFile(`/proc/${pid}/${name}`, 'utf8').catch(() => '')).split('\0');
  const ask = async (wanted: Query | undefined): Promise<string | null> => {
    const endpoint = wanted && probes?.endpoint(wanted.endpoint);
    if (!wanted || !endpoint) return null;
    const value = valueAt(await query(endpoint, wanted.request, TIMEOUT_MS), wanted.value);
    return typeof value === 'string' ? value : null;
  };
  const [reported, chain] = await Promise.all([
    ask(client.version.query),
    ask(client.fork_chains && client.chain.name.query),
  ]);
  const { args } = client.version;
  const printed = args && needsBinaryBanner(client, reported) ? await runtime.installedOutput?.(args, signal) : null;
  return { args: await words('cmdline'), env: variablesOf(await words('environ')), banner: printed ?? reported, chain };
}

/** A mirror keeps the publisher's host and path in its own path. */
function isPublishedBy({ releases: { github, base_url, image } }: Preset, url: string): boolean {
  const places = [github, base_url?.split('/')[2], image?.replace(/:.*/, '')];
  const address = `/${url.replace(/[:@]/g, '/')}`.toLowerCase();
  return places.some((place) => place && address.includes(`/${place.toLowerCase()}/`));
}

function requireFilesInUse(
  { files_option }: Recognition,
  { releases }: Preset,
  args: readonly string[],
  { runtime, artifact }: ClientCheck,
): void {
  const [directory] = files_option === undefined ? [] : optionValues(args, files_option);
  if (!directory || !isAbsolute(directory)) return;
  const written = runtime.listedPaths?.(artifact) ?? [];
  const unchanged = (releases.files ?? [])
    .map(({ path }) => join(directory, path))
    .filter(
      (used) => written.some((path) => basename(path) === basename(used)) && !written.includes(resolveLinks(used)),
    );
  if (unchanged.length === 0) return;
  throw new AgentError(
    'client_mismatch',
    `the node runs with --${files_option} ${directory}, but the release's files would go to ${dirname(written[0] ?? '')}: set "release_files: [${unchanged.join(', ')}]" for this component in agent.yaml, and restart the agent`,
  );
}

/** Where a missing height has a default, nothing else would say that the health check cannot see progress. */
async function heightNotes(
  { health: { height_metric = '' } }: Preset,
  { probes, healthProbes }: ClientCheck,
): Promise<string[]> {
  const probe = probeOf(height_metric, healthProbes?.probes ?? []);
  const rule = probe?.values.find(({ name }) => name === height_metric);
  if (!probe || rule?.fallback === undefined) return [];
  const reading = await probes?.read({ metricNames: [height_metric], probes: [probe], probeTimeoutMs: TIMEOUT_MS });
  if (reading?.samples.find(({ name }) => name === height_metric)?.value !== rule.fallback) return [];
  return [
    `the node reports no height at ${rule.path}, so its progress is not checked and no height can start an upgrade. If it follows another chain, set health.probes and health.height_metric in the profile`,
  ];
}
