import { randomBytes } from 'node:crypto';
import { mkdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { presetNamed } from '@hoodcloud/contracts/presets/presets';
import { NodeStanding } from '@hoodcloud/contracts/wire/agent-v1';
import type { V1Pod, V1StatefulSet } from '@kubernetes/client-node';
import type { Logger } from 'pino';
import { serveNode } from '../app/agent.ts';
import { becomeMember } from '../app/membership.ts';
import { requireNothingUnderWay } from '../app/observe-mode.ts';
import { Checkpoints } from '../checkpoint/checkpoints.ts';
import { sharedByAdapters } from '../components/component-adapters.ts';
import type { AgentConfig, ControlPlaneConfig } from '../config/agent-config.ts';
import { enroll, identify } from '../connection/gateway-channel.ts';
import { AgentError } from '../errors/agent-error.ts';
import { removeDurably } from '../host/atomic-file.ts';
import { readTextIfThere } from '../host/read-if-there.ts';
import { readJson, writeJson, writePrivateFile } from '../host/record-file.ts';
import type { ClusterApi } from '../runtime/kubernetes/cluster-api.ts';
import { PodAdapter } from '../runtime/kubernetes/pod-adapter.ts';
import { EMPTY_RECORD, RecordFile } from '../runtime/kubernetes/pod-record.ts';
import { containerOf, digestOf, PARKED_IMAGE } from '../runtime/kubernetes/pod-status.ts';
import type { SharedTemplate } from '../runtime/kubernetes/shared-template.ts';
import { templateImageOf } from '../runtime/kubernetes/template-rules.ts';
import { withSigning } from '../signing/watch/with-signing.ts';
import { type AgentCredential, loadCredential } from '../state/agent-credential.ts';
import { haltNoticeReader } from '../upgrade/fork/halt-notice.ts';
import { attemptInProgress } from '../upgrade/record/attempt-store.ts';
import { describePod } from './describe-pod.ts';
import type { NamespaceSettings } from './namespace-settings.ts';
import { PodProbes } from './pod-probes.ts';
import { type Annotations, clientsOfPod, type PodClient, PREFIX } from './recognize-pod.ts';

/** For a preset that states no budget, as in `runtime.yaml`. */
const STOP_SECONDS = 120;
/** The annotations that keep a node's components as they were when it joined. */
const JOINED_AS = 'joined-as.json';

export interface NamespaceParts {
  readonly api: ClusterApi;
  readonly settings: NamespaceSettings;
  readonly controlPlane: ControlPlaneConfig;
  readonly log: Logger;
}

class NoCheckpoints extends Checkpoints {
  override async plan(): Promise<never> {
    throw new AgentError('no_checkpoint', "the agent has no access to a pod's volumes (take a VolumeSnapshot first)");
  }
}

/** One ordinal of a StatefulSet. Its identity and records are on the agent's volume, so they outlive every pod. */
export class PodNode {
  readonly #parts: NamespaceParts;
  readonly #name: string;
  readonly #config: AgentConfig;
  readonly #ending = new AbortController();
  #components: ReturnType<typeof componentOf>[] = [];
  #differences = new Map<string, string[]>();
  #served: Promise<void> | null = null;
  #set: V1StatefulSet | null = null;

  constructor(parts: NamespaceParts, name: string) {
    this.#parts = parts;
    this.#name = name;
    this.#config = {
      control_plane: parts.controlPlane,
      state_dir: join(parts.settings.stateDir, 'pods', name),
      observe: parts.settings.observe,
      allow_http_hosts: [],
      components: [],
    };
  }

  /** Joins and serves the node if it is not served yet, and follows changes of its spec. @throws AgentError */
  async follow(set: V1StatefulSet, template: SharedTemplate): Promise<void> {
    const { api } = this.#parts;
    const { state_dir: stateDir } = this.#config;
    const pod = await api.pod(this.#name);
    const annotations = { ...set.metadata?.annotations, ...(await readJson<Annotations>(join(stateDir, JOINED_AS))) };
    const clients = await clientsOfPod(pod?.spec ?? set.spec?.template.spec ?? { containers: [] }, annotations);
    this.#set = set;
    if (this.#served === null) {
      await mkdir(stateDir, { recursive: true, mode: 0o700 });
      const place = { statefulSet: set.metadata?.name ?? '', pod: this.#name };
      this.#components = clients.map((client) => componentOf({ api, template, stateDir, ...place }, client, clients));
      await this.#serve(await this.#credential(annotations));
    }
    for (const { binaryName, runtime, probes } of this.#components) {
      probes.client = clients.find((client) => client.binaryName === binaryName) ?? probes.client;
      const { installedChecksum } = await runtime.status();
      this.#differences.set(binaryName, differencesOf(set, pod, probes.client.container, installedChecksum));
      await runtime.tidy();
    }
  }

  /** Stops serving a node that is no longer wanted. @returns false while an attempt must still be finished */
  async retire(): Promise<boolean> {
    if (this.#served !== null && (await attemptInProgress(this.#config.state_dir)) !== undefined) return false;
    this.#ending.abort();
    await this.#served;
    return true;
  }

  async #serve(credential: AgentCredential): Promise<void> {
    const config = this.#config;
    const log = this.#parts.log.child({ pod: this.#name });
    if (config.observe) await requireNothingUnderWay(config);
    for (const { runtime } of this.#components) for (const warning of await runtime.warnings()) log.warn(warning);
    const components = withSigning(this.#components, config.state_dir);
    const host = {
      label: '',
      shared: sharedByAdapters(),
      watch: { textsFor: (_: AgentConfig, binaryName: string) => this.#differences.get(binaryName) ?? [] },
      agentChecksum: '',
      upgradingNodeDir: () => config.state_dir,
      restartGate: null,
    };
    // A failure is left unhandled: it ends the process, and Kubernetes restarts the agent.
    this.#served = serveNode({ config, credential, components }, host, log, this.#ending.signal);
  }

  /** A pod whose node was removed from the fleet joins as a new one, since its label still asks for that. */
  async #credential(annotations: Annotations): Promise<AgentCredential> {
    const { controlPlane } = this.#parts;
    const known = await loadCredential(this.#config.state_dir);
    // An interrupted upgrade must be resumed even if the gateway is away.
    const standing = known && (await identify(controlPlane, known).catch(() => NodeStanding.UNSPECIFIED));
    return known !== null && standing !== NodeStanding.REMOVED ? known : this.#join(annotations);
  }

  async #join(annotations: Annotations): Promise<AgentCredential> {
    const { api, controlPlane, settings, log } = this.#parts;
    const { state_dir: stateDir } = this.#config;
    const node = await describePod(this.#name, this.#components, annotations);
    const keyFile = join(stateDir, 'enrollment-key');
    const retryKey = (await readTextIfThere(keyFile)) || randomBytes(32).toString('hex');
    await writePrivateFile(keyFile, retryKey);
    const answer = await enroll(controlPlane, {
      token: (await readFile(settings.tokenFile, 'utf8')).trim(),
      retryKey,
      labels: { namespace: api.namespace, statefulset: this.#set?.metadata?.name ?? '' },
      nodes: [node],
      observeOnly: settings.observe,
    });
    const [joined] = answer.nodes;
    if (joined === undefined) throw new AgentError('join_refused', `the gateway did not register ${this.#name}`);
    const joinedAs = this.#components.flatMap(({ probes: { client } }) => [
      [`${PREFIX}client.${client.container}`, client.settings.client.preset],
      [`${PREFIX}component.${client.container}`, client.binaryName],
    ]);
    await writeJson(join(stateDir, JOINED_AS), Object.fromEntries(joinedAs));
    await becomeMember(this.#config, joined, (line) => log.warn(line));
    await removeDurably(keyFile);
    const approval = answer.pendingApproval ? ` It connects after: hoodctl node approve ${joined.nodeName}` : '';
    log.info([`Joined as ${joined.nodeName} on ${node.chainId}.${approval}`, ...answer.notes].join(' '));
    return joined;
  }
}

interface Home {
  readonly api: ClusterApi;
  readonly template: SharedTemplate;
  readonly stateDir: string;
  readonly statefulSet: string;
  readonly pod: string;
}

function componentOf(
  { api, template, stateDir, statefulSet, pod }: Home,
  client: PodClient,
  all: readonly PodClient[],
) {
  const { binaryName, container, settings } = client;
  // Only the backups are in it, since the node's own data is out of reach.
  const dataDir = join(stateDir, 'containers', container);
  const otherClients = all.filter((other) => other !== client).map((other) => other.container);
  const record = new RecordFile(join(dataDir, 'pod.json'), EMPTY_RECORD);
  const stopSeconds = presetNamed(settings.client.preset)?.budgets?.stop_seconds ?? STOP_SECONDS;
  const place = { statefulSet, pod, container, otherClients };
  const node = { binaryName, dataDir, runtime: new PodAdapter({ api, place, template, record }, stopSeconds) };
  return {
    ...node,
    probes: new PodProbes(api, pod, client),
    checkpoints: new NoCheckpoints({
      stateDir: join(dataDir, 'checkpoints'),
      dataDir,
      programPaths: [],
      configRoots: [],
    }),
    needsPreparing: false,
    haltNotice: haltNoticeReader(node),
  };
}

/** Says so if the pod would get another image when it is recreated. */
function differencesOf(set: V1StatefulSet, pod: V1Pod | null, container: string, digest: string | null): string[] {
  const [has, next] = [containerOf(pod?.spec, container)?.image, templateImageOf(set, container)];
  if (has === undefined || has === PARKED_IMAGE || has.startsWith(`${next}@`)) return [];
  if (has === next || (digest !== null && digestOf(next) === digest)) return [];
  return [`The pod has ${has}, but gets ${next} from the StatefulSet ${set.metadata?.name} when it is recreated.`];
}
