import { existsSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { readJsonIfIntact, writeStateJson } from '../../host/record-file.ts';
import { requirePinned } from '../artifacts/image-reference.ts';
import { removeBackupManifest, writeBackupManifest } from '../backup/backup-manifest.ts';
import type { HookRunner } from '../contract/hook-contract.ts';
import {
  type AcquireOptions,
  type ArtifactHandle,
  type LockWait,
  type RuntimeAdapter,
  RuntimeError,
  type RuntimeStatus,
  type StartOptions,
  type WantedArtifact,
} from '../contract/runtime-adapter.ts';
import type { DefinedArtifact, ServiceDefinition } from '../contract/service-definition.ts';
import { ImagePulls } from './image-pulls.ts';
import { type PodParts, requirePod } from './pod-parts.ts';
import type { PodImage } from './pod-record.ts';
import { PodService } from './pod-service.ts';
import { digestOf, imageOf, isParked } from './pod-status.ts';
import { awaitTurn, gitAdvice } from './stop-turn.ts';
import { requireOnDelete, templateImageOf, warningsAbout } from './template-rules.ts';

const BACKUP = 'pod-image.json';
const NO_TRIAL_RUN = 'An image gets no trial run in a pod, so one that cannot start is noticed only after the stop.';
const TAG = /^\w[\w.-]{0,127}$/;

/** Manages one container of a StatefulSet's pod. See `RuntimeAdapter`; only its image can change. */
export class PodAdapter implements RuntimeAdapter {
  readonly runtimeType = 'kubernetes';
  readonly isDataRemote = true;
  readonly artifactKind = 'image';
  readonly hooks: HookRunner = { check: refuseHook, run: async () => refuseHook(), end: async () => undefined };
  readonly definition: ServiceDefinition = {
    preview: async (artifact) => refuseArguments(artifact),
    // Its undo is where the operator learns what the template still names.
    isWritten: async () => false,
    write: async () => undefined,
    restore: (artifact) => this.#whatGitUndoes(artifact),
  };
  readonly #parts: PodParts;
  readonly #service: PodService;
  readonly #pulls: ImagePulls;
  readonly #stopSeconds: number;

  /** @param stopSeconds how long the client may need to stop */
  constructor(parts: PodParts, stopSeconds: number) {
    this.#parts = parts;
    this.#service = new PodService(parts);
    this.#pulls = new ImagePulls(parts);
    this.#stopSeconds = stopSeconds;
  }

  serviceName(): string {
    return this.#parts.place.pod;
  }

  async prepare(): Promise<void> {
    // The hold needs no setup.
  }

  leave(): Promise<void> {
    return this.release();
  }

  async requireReady(): Promise<void> {
    const { api, place } = this.#parts;
    const [set] = await Promise.all([api.statefulSet(place.statefulSet), requirePod(this.#parts)]);
    requireOnDelete(set);
  }

  async requireOnlyInstance(): Promise<void> {
    // Kubernetes allows only one pod of a name.
  }

  async warnings(): Promise<readonly string[]> {
    const { api, place } = this.#parts;
    const [set, pod] = await Promise.all([api.statefulSet(place.statefulSet), api.pod(place.pod)]);
    return warningsAbout(set, pod, place.container, this.#stopSeconds);
  }

  status(): Promise<RuntimeStatus> {
    return this.#service.status();
  }

  async isHeld(): Promise<boolean> {
    return (await this.#parts.record.read()).held;
  }

  start(options: StartOptions): Promise<void> {
    return this.#service.start(options);
  }

  stop(signal: AbortSignal): Promise<void> {
    return this.#service.stop(signal);
  }

  waitUntilGone(signal: AbortSignal): Promise<void> {
    return this.#service.waitUntilGone(signal);
  }

  hold(): Promise<void> {
    return this.#service.hold();
  }

  release(): Promise<void> {
    return this.#service.release();
  }

  async lockInstaller(_: string, wait: LockWait): Promise<void> {
    if (wait.beforeStop === undefined || (await this.isHeld())) return;
    const { artifact, purpose } = wait.beforeStop;
    const image = (await this.#pulls.find(artifact.checksum)) ?? (await imageFor(artifact, []));
    await awaitTurn(this.#parts, { image, purpose }, wait);
  }

  async unlockInstaller(): Promise<void> {
    const { place, record, template } = this.#parts;
    if (template.turn === place.pod) template.turn = null;
    template.upgrading.delete(place.pod);
    await record.change({ method: null });
    // The attempt has its outcome, and the next round of the agent repeats this.
    await this.tidy().catch(() => undefined);
  }

  /** Finishes what an attempt could not while the API server was away. Call it regularly. */
  async tidy(): Promise<void> {
    const { api, place, record, template } = this.#parts;
    await this.#pulls.sweep();
    const pod = await api.pod(place.pod);
    const known = await record.read();
    if (pod === null || known.held || known.method !== null || isParked(pod, place.container)) return;
    const image = known.installed ?? imageOf(pod, place.container, known);
    if (image !== null) await template.settle(place, image.digest);
  }

  async checkArtifact(
    artifact: WantedArtifact,
    { backupDirs }: Pick<AcquireOptions, 'backupDirs'>,
  ): Promise<readonly string[]> {
    return [...(await this.#templateNotes(await imageFor(artifact, backupDirs))), NO_TRIAL_RUN];
  }

  async #templateNotes(image: PodImage): Promise<string[]> {
    const { api, place, template } = this.#parts;
    const set = await api.statefulSet(place.statefulSet);
    const whyGit = await template.whyGitOwns(set);
    const shared = `a pod of ${place.statefulSet} that Kubernetes recreates gets the new image at once, without a health check`;
    if (whyGit === null)
      return [`The template of ${place.statefulSet} is set to the new image. From then on, ${shared}.`];
    const isNamed = digestOf(templateImageOf(set, place.container)) === image.digest;
    return [
      ...(isNamed ? [] : [`The upgrade waits for Git: ${gitAdvice(this.#parts, image, whyGit)}.`]),
      `Once Git names the release, ${shared}. That also undoes a rollback, until you revert the commit.`,
    ];
  }

  async acquireArtifact(artifact: WantedArtifact, { backupDirs, signal }: AcquireOptions): Promise<ArtifactHandle> {
    const image = await imageFor(artifact, backupDirs);
    await this.#pulls.pull(image, signal);
    return handleOf(artifact, image);
  }

  async findAcquiredArtifact(artifact: WantedArtifact): Promise<ArtifactHandle | null> {
    const image = await this.#pulls.find(artifact.checksum);
    return image && handleOf(artifact, image);
  }

  discardArtifact({ checksum }: WantedArtifact): Promise<void> {
    return this.#pulls.discard((digest) => digest === checksum);
  }

  /** The kubelet has checked the digest. */
  async verifyArtifact({ artifact, location }: ArtifactHandle): Promise<null> {
    refuseSignatures(artifact);
    if ((await this.#pulls.find(artifact.checksum)) === null)
      throw new RuntimeError(
        'image_gone',
        `${location} is no longer on the machine of ${this.serviceName()}: try again`,
      );
    return null;
  }

  async isArtifactInstalled(installedChecksum: string): Promise<boolean> {
    const { installed, held } = await this.#parts.record.read();
    return (held && installed ? installed.digest : (await this.status()).installedChecksum) === installedChecksum;
  }

  async installArtifact({ location, installedChecksum }: ArtifactHandle): Promise<void> {
    if ((await this.status()).state === 'running')
      throw new RuntimeError('fence_violated', `${this.serviceName()} was started again during its upgrade`);
    await this.#parts.record.change({ installed: { reference: location, digest: installedChecksum } });
  }

  async checkBackup(_: string, configPaths: readonly string[]): Promise<void> {
    for (const path of configPaths) refuseConfig(path);
  }

  async backupState(backupDir: string, configPaths: readonly string[]): Promise<void> {
    const { place, record } = this.#parts;
    await this.checkBackup(backupDir, configPaths);
    const known = await record.read();
    const image = known.installed ?? imageOf(await requirePod(this.#parts), place.container, known);
    if (image === null) {
      const message = `the image of ${place.pod} has never been pulled, so there would be nothing to roll back to`;
      throw new RuntimeError('backup_failed', message);
    }
    await writeStateJson(join(backupDir, BACKUP), image);
    await writeBackupManifest(backupDir, { format: 1, artifact: null, releaseChecksum: image.digest, configs: [] });
  }

  async isBackedUp(backupDir: string): Promise<boolean> {
    return (await backedUpImage(backupDir)) !== null;
  }

  async removeBackup(backupDir: string): Promise<void> {
    if (existsSync(backupDir)) await removeBackupManifest(backupDir);
    await rm(backupDir, { recursive: true, force: true });
  }

  async restoreArtifact(backupDir: string): Promise<void> {
    const installed = await backedUpImage(backupDir);
    if (installed === null) throw new RuntimeError('backup_corrupt', `${backupDir} no longer names the previous image`);
    await this.#parts.record.change({ installed });
  }

  writeConfig = async (path: string): Promise<never> => refuseConfig(path);
  isConfigWritten = this.writeConfig;
  configChecksum = this.writeConfig;
  readConfig = this.writeConfig;
  restoreConfig = (_: string, path: string): Promise<never> => this.writeConfig(path);

  async reloadDaemon(): Promise<void> {
    // The kubelet watches the pod.
  }

  confirm(_: string, armedChecksum?: string): Promise<void> {
    return this.#pulls.discard((digest) => digest !== armedChecksum);
  }

  logTail(maxLines: number): Promise<string[]> {
    return this.#service.logTail(maxLines);
  }

  async #whatGitUndoes({ checksum }: DefinedArtifact): Promise<string[]> {
    const { api, place, template } = this.#parts;
    // A missing note must not fail the undo. The node's status says the same.
    const set = await api.statefulSet(place.statefulSet).catch(() => null);
    if (set === null || (await template.whyGitOwns(set)) === null) return [];
    if (digestOf(templateImageOf(set, place.container)) !== checksum) return [];
    return [`revert the image of the StatefulSet ${place.statefulSet} in Git, or a recreated pod gets this one again`];
  }
}

function handleOf(artifact: WantedArtifact, { reference, digest }: PodImage): ArtifactHandle {
  return { artifact, location: reference, installedChecksum: digest };
}

async function backedUpImage(backupDir: string): Promise<PodImage | null> {
  const image = await readJsonIfIntact<PodImage>(join(backupDir, BACKUP));
  const manifest = await readJsonIfIntact<{ releaseChecksum?: string }>(join(backupDir, 'manifest.json'));
  return image && digestOf(image.reference) === manifest?.releaseChecksum ? image : null;
}

/** A rollback names the image as the pod did. A release gets its version as a tag, for those who read the template. */
async function imageFor(artifact: WantedArtifact, backupDirs: readonly string[]): Promise<PodImage> {
  const { url, checksum, definition } = artifact;
  refuseSignatures(artifact);
  for (const backupDir of backupDirs) {
    const image = await backedUpImage(backupDir);
    if (image?.digest === checksum) return image;
  }
  const { repository, digest } = requirePinned(url);
  if (digest !== checksum) throw new RuntimeError('checksum_mismatch', `${url} does not have the digest ${checksum}`);
  const version = definition?.version ?? '';
  return { reference: `${repository}${TAG.test(version) ? `:${version}` : ''}@${digest}`, digest };
}

function refuseSignatures({ signedBy = [], url }: WantedArtifact): void {
  if (signedBy.length === 0) return;
  throw new RuntimeError(
    'signature_unsupported',
    `the policy requires a signature for ${url}, which the agent cannot verify in Kubernetes: use an admission controller, and do not require it here`,
  );
}

function refuseConfig(path: string): never {
  throw new RuntimeError(
    'path_refused',
    `${path} cannot be changed, because the agent has no access to a pod's files: change its ConfigMap or volume yourself, and give the pods a manifest without config changes`,
  );
}

function refuseArguments({ definition }: DefinedArtifact): never[] {
  if (!definition?.args) return [];
  throw new RuntimeError(
    'arguments_refused',
    "a pod's arguments come from its template: change them there, and give the pods a manifest without container.args",
  );
}

function refuseHook(): never {
  throw new RuntimeError('hooks_not_supported', 'hooks cannot run in a pod: use an init container or a preStop hook');
}
