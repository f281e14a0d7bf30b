import { isDeepStrictEqual } from 'node:util';
import {
  type ContainerConfig,
  type ContainerInspect,
  type ImageInspect,
  isUnset,
  type Json,
  same,
  shortId,
} from '../api/container-inspect.ts';

/** Set by Docker or by the clone itself, and never copied. */
const LEFT_OUT = new Set(['Image', 'Hostname', 'Domainname', 'ArgsEscaped']);
/** Inherited from the image as a whole, unless the operator set them. */
const WHOLE = ['User', 'WorkingDir', 'StopSignal', 'Shell', 'OnBuild'];

/**
 * The settings of a container that the operator chose: those that differ from the old image's defaults. Docker merges
 * the defaults in when it creates a container. This undoes the merge, so that the new image's defaults take effect.
 * Fields that no image sets, including unknown ones, are copied unchanged.
 */
export function operatorsConfig(container: ContainerInspect, oldImage: ImageInspect): Json {
  const config = container.Config;
  const image = oldImage.Config ?? {};
  const carried: Record<string, unknown> = {};
  for (const [field, value] of Object.entries(config)) if (!LEFT_OUT.has(field)) carried[field] = value;
  for (const field of WHOLE) if (same(config[field], image[field])) delete carried[field];
  const own = {
    Env: operatorsEnv(container, image),
    Labels: without(config.Labels, image.Labels),
    Volumes: without(config.Volumes, image.Volumes),
    ExposedPorts: operatorsPorts(container, image),
    Healthcheck: without(config.Healthcheck, image.Healthcheck),
  };
  for (const [field, value] of Object.entries(own)) {
    if (isUnset(value)) delete carried[field];
    else carried[field] = value;
  }
  delete carried.Cmd;
  delete carried.Entrypoint;
  return { ...carried, ...operatorsCommand(config, image) };
}

/**
 * The operator's entrypoint and command. Docker uses the image's command only when the operator set neither. So an
 * empty command, where the image has one, means that the operator set an entrypoint, even if it equals the image's.
 */
function operatorsCommand(config: ContainerConfig, image: ContainerConfig): Json {
  const ownEntrypoint = !same(config.Entrypoint, image.Entrypoint) || (isUnset(config.Cmd) && !isUnset(image.Cmd));
  if (ownEntrypoint) {
    // `--entrypoint ""` is sent as [''] and stored as null.
    const Entrypoint = config.Entrypoint ?? [''];
    return isUnset(config.Cmd) ? { Entrypoint } : { Entrypoint, Cmd: config.Cmd };
  }
  return same(config.Cmd, image.Cmd) ? {} : { Cmd: config.Cmd };
}

/**
 * The variables that differ from the image's, and all entries of a repeated name. Podman adds HOSTNAME, which defaults
 * to the container's id.
 */
function operatorsEnv({ Id, Config }: ContainerInspect, image: ContainerConfig): readonly string[] {
  const defaults = new Set([...(image.Env ?? []), `HOSTNAME=${shortId(Id)}`]);
  const env = Config.Env ?? [];
  const name = (entry: string) => entry.split('=', 1)[0];
  return env.filter((entry) => !defaults.has(entry) || env.filter((other) => name(other) === name(entry)).length > 1);
}

/** A published port stays exposed although the old image exposes it too: the next image may not. */
function operatorsPorts(container: ContainerInspect, image: ContainerConfig): Json {
  const published = container.HostConfig.PortBindings ?? {};
  const entries = Object.entries(container.Config.ExposedPorts ?? {});
  return Object.fromEntries(entries.filter(([port]) => port in published || !(port in (image.ExposedPorts ?? {}))));
}

/** The entries of a map that the image's map doesn't have with the same value. */
function without(map: Json | null | undefined, defaults: Json | null | undefined): Json {
  const isDefault = (key: string, value: unknown) =>
    defaults !== null && defaults !== undefined && key in defaults && isDeepStrictEqual(value, defaults[key]);
  return Object.fromEntries(Object.entries(map ?? {}).filter(([key, value]) => !isDefault(key, value)));
}
