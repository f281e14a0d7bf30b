import type { AgentErrorCode } from '@hoodcloud/domain/attempt/failure-class';
import { isWithin } from '../../../host/resolve-links.ts';
import { type ContainerInspect, type ImageInspect, nameOf } from '../api/container-inspect.ts';

/** Why a container can't be replaced by a clone without losing something; `reason` is what the operator reads. */
export interface CloneRefusal {
  readonly code: AgentErrorCode;
  readonly reason: string;
}

export interface RefusalInput {
  readonly container: ContainerInspect;
  /** Null when Docker no longer has it. */
  readonly oldImage: ImageInspect | null;
  /** All other containers on the host, including stopped ones. */
  readonly others: readonly ContainerInspect[];
  /** Whether the runtime can change a container's restart policy. Podman before 5.1 cannot. */
  readonly changesRestartPolicy?: boolean;
  /** What the container wrote outside its mounts. */
  readonly written: readonly WrittenFile[];
  /** Bytes that may be lost from there: by default `WRITABLE_LAYER_LIMIT`; null allows any. */
  readonly writableLayerLimit?: number | null;
}

export interface WrittenFile {
  readonly path: string;
  readonly bytes: number;
}

/** 1 MB. */
export const WRITABLE_LAYER_LIMIT = 1_000_000;
/** Directories whose content a container may lose. */
export const TEMP_AND_LOG = ['/tmp', '/var/tmp', '/run', '/var/run', '/var/log', '/var/cache', '/dev/shm'];
const ORCHESTRATORS = [
  ['com.docker.swarm.service.id', 'Docker Swarm'],
  ['io.kubernetes.pod.uid', 'Kubernetes'],
] as const;

/**
 * Every reason not to replace this container, checked before the stop. Pure. They include legacy links from other
 * containers, which would keep pointing to the old one, and orchestrators, which would start a second instance.
 */
export function cloneRefusals(input: RefusalInput): CloneRefusal[] {
  const { container, oldImage, others } = input;
  const name = nameOf(container);
  const refusals: CloneRefusal[] = [];
  const refuse = (code: CloneRefusal['code'], reason: string) => refusals.push({ code, reason });

  if (container.HostConfig.AutoRemove === true) {
    refuse(
      'auto_remove',
      `Container ${name} was started with --rm: Docker deletes it and its anonymous volumes as soon as it stops, so a rollback would be impossible. Recreate it without --rm.`,
    );
  }
  const policy = container.HostConfig.RestartPolicy?.Name ?? '';
  if (input.changesRestartPolicy === false && policy !== '' && policy !== 'no') {
    refuse(
      'restart_policy_fixed',
      `Container ${name} has the restart policy ${policy}, which Podman cannot disable before version 5.1, so the old version could restart alongside the new one. Upgrade Podman, or recreate it with --restart=no and let a systemd unit restart it.`,
    );
  }
  const state = (container.State as { Status?: string } | undefined)?.Status;
  if (state === 'removing' || state === 'dead') {
    refuse(
      'being_removed',
      `Container ${name} is being removed by Docker (state ${state}). Wait until it is gone or find out what blocks the removal, then recreate it.`,
    );
  }
  for (const [label, orchestrator] of ORCHESTRATORS) {
    if (container.Config.Labels?.[label] !== undefined) {
      refuse(
        'managed_elsewhere',
        `Container ${name} is managed by ${orchestrator}, which would start a second instance as soon as this one stops. Upgrade it there.`,
      );
    }
  }
  if (oldImage === null) {
    refuse(
      'image_gone',
      `The image of container ${name} is no longer on this host, so its defaults cannot be distinguished from your settings. Pull it again by its digest.`,
    );
  }
  refusals.push(...goneSources(container, others), ...dependants(container, others), ...lostFiles(input));
  return refusals;
}

function dependants(container: ContainerInspect, others: readonly ContainerInspect[]): CloneRefusal[] {
  const name = nameOf(container);
  const isThis = (reference: string) =>
    reference === name || (reference.length >= 12 && container.Id.startsWith(reference));
  return others.flatMap((other) => {
    const { NetworkMode, PidMode = '', IpcMode = '', VolumesFrom, Links } = other.HostConfig;
    const joined = (mode: string) => mode.startsWith('container:') && isThis(mode.slice('container:'.length));
    const uses = [
      ...(joined(NetworkMode) ? ['its network'] : []),
      ...(joined(PidMode) ? ['its process namespace'] : []),
      ...(joined(IpcMode) ? ['its shared memory'] : []),
      ...((VolumesFrom ?? []).some((from) => isThis(from.split(':')[0] ?? '')) ? ['its volumes (volumes-from)'] : []),
      ...((Links ?? []).some((link) => isThis((link.split(':')[0] ?? '').replace(/^\//, ''))) ? ['a link to it'] : []),
    ];
    if (uses.length === 0) return [];
    const reason = `Container ${nameOf(other)} uses ${uses.join(' and ')} and would be left with the old container ${name}. Upgrade them together manually, or give ${nameOf(other)} a named network and named volumes.`;
    return [{ code: 'depended_upon' as const, reason }];
  });
}

function goneSources(container: ContainerInspect, others: readonly ContainerInspect[]): CloneRefusal[] {
  const known = (source: string) =>
    others.some((other) => nameOf(other) === source || (source.length >= 12 && other.Id.startsWith(source)));
  return (container.HostConfig.VolumesFrom ?? [])
    .map((from) => from.split(':')[0] ?? '')
    .filter((source) => !known(source))
    .map((source) => ({
      code: 'volumes_from_gone' as const,
      reason: `Container ${nameOf(container)} was created with the volumes of container ${source}, which no longer exists, so Docker would refuse to create its replacement. Recreate it with these volumes mounted by name.`,
    }));
}

function lostFiles({ container, written, writableLayerLimit = WRITABLE_LAYER_LIMIT }: RefusalInput): CloneRefusal[] {
  if (writableLayerLimit === null) return [];
  const lost = written.filter(({ path }) => !isTempOrLog(path)).sort((one, other) => other.bytes - one.bytes);
  const bytes = lost.reduce((sum, file) => sum + file.bytes, 0);
  if (bytes <= writableLayerLimit) return [];
  const biggest = lost.slice(0, 3).map(({ path }) => path);
  const reason = `Container ${nameOf(container)} keeps ${bytes} bytes in its writable layer, which an upgrade would lose (largest: ${biggest.join(', ')}). Put that data on a volume.`;
  return [{ code: 'writable_layer', reason }];
}

/** What a container may lose: temporary files and logs. */
export function isTempOrLog(path: string): boolean {
  return TEMP_AND_LOG.some((folder) => isWithin(folder, path));
}
