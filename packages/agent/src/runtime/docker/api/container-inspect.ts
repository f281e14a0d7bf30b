import { isDeepStrictEqual } from 'node:util';

/**
 * The fields of `GET /containers/{id}/json` and `GET /images/{id}/json` that the clone reads. The index signatures
 * cover all other fields, which are copied unchanged; dockerode's types omit much of the API. Docker treats absent,
 * null and empty values alike.
 */
export interface ContainerInspect extends Json {
  readonly Id: string;
  /** With its leading slash. */
  readonly Name: string;
  readonly Config: ContainerConfig;
  readonly HostConfig: HostConfig;
  /** The actual mounts, from any source except `--tmpfs`. */
  readonly Mounts: readonly MountPoint[];
  readonly NetworkSettings: { readonly Networks: Readonly<Record<string, Endpoint>> | null } & Json;
}

export interface ImageInspect extends Json {
  readonly Config: ContainerConfig | null;
}

/** A container's configuration with its image's merged in, or an image's own. */
export interface ContainerConfig extends Json {
  readonly Hostname?: string;
  readonly MacAddress?: string;
  readonly Env?: readonly string[] | null;
  readonly Cmd?: readonly string[] | null;
  readonly Entrypoint?: readonly string[] | string | null;
  readonly Labels?: Readonly<Record<string, string>> | null;
  readonly ExposedPorts?: Readonly<Record<string, object>> | null;
  readonly Volumes?: Readonly<Record<string, object>> | null;
  readonly Healthcheck?: Json | null;
}

export interface HostConfig extends Json {
  readonly NetworkMode: string;
  readonly PidMode?: string;
  readonly IpcMode?: string;
  readonly AutoRemove?: boolean;
  readonly Binds?: readonly string[] | null;
  readonly Mounts?: readonly MountRequest[] | null;
  readonly Links?: readonly string[] | null;
  readonly VolumesFrom?: readonly string[] | null;
  readonly PortBindings?: Readonly<Record<string, unknown>> | null;
  readonly RestartPolicy?: RestartPolicy | null;
  readonly Ulimits?: readonly ({ readonly Name: string } & Json)[] | null;
}

export interface RestartPolicy {
  readonly Name: string;
  readonly MaximumRetryCount?: number;
}

export interface MountPoint extends Json {
  readonly Type: string;
  /** Of a volume. */
  readonly Name?: string;
  readonly Source: string;
  readonly Destination: string;
  readonly Mode: string;
  readonly RW: boolean;
  readonly Propagation: string;
}

/** One `--mount`. */
export interface MountRequest extends Json {
  readonly Type: string;
  readonly Source?: string;
  readonly Target: string;
}

export interface Endpoint extends Json {
  readonly NetworkID?: string;
  readonly IPAMConfig?: Json | null;
  readonly Aliases?: readonly string[] | null;
  readonly Links?: readonly string[] | null;
  readonly DriverOpts?: Readonly<Record<string, string>> | null;
}

export interface Json {
  readonly [field: string]: unknown;
}

/** The first 12 digits of a container's id, which are its default host name and alias. */
export function shortId(id: string): string {
  return id.slice(0, 12);
}

/** Whether Docker treats the value as not set: absent, null, false, zero, or an empty string, list or object. */
export function isUnset(value: unknown): boolean {
  if (value === undefined || value === null || value === '' || value === 0 || value === false) return true;
  return typeof value === 'object' && Object.keys(value).length === 0;
}

export function same(one: unknown, other: unknown): boolean {
  return (isUnset(one) && isUnset(other)) || isDeepStrictEqual(one, other);
}

export function nameOf(container: ContainerInspect): string {
  return container.Name.replace(/^\//, '') || shortId(container.Id);
}
