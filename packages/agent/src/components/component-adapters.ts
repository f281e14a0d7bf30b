import { basename, join } from 'node:path';
import { Checkpoints } from '../checkpoint/checkpoints.ts';
import type { AgentConfig, ComponentConfig, ContainerComponentConfig } from '../config/agent-config.ts';
import { hostStateDir } from '../config/host-nodes.ts';
import { FileHashes } from '../host/file-hash.ts';
import { intentFile, loadedKeyFile, stateFile } from '../lifecycle/state-file.ts';
import { ComponentProbes } from '../probes/component-probes.ts';
import type { DownloadCache } from '../runtime/artifacts/download/download-cache.ts';
import type { GatewayFiles } from '../runtime/artifacts/download/download-policy.ts';
import type { RuntimeAdapter } from '../runtime/contract/runtime-adapter.ts';
import { commandDefinition } from '../runtime/contract/start-definition.ts';
import { DockerApi } from '../runtime/docker/api/docker-api.ts';
import { DockerAdapter } from '../runtime/docker/docker-adapter.ts';
import { containerDefinition } from '../runtime/docker/service/container-start.ts';
import { ProcessAdapter } from '../runtime/process/process-adapter.ts';
import { Systemctl } from '../runtime/systemd/systemctl.ts';
import { type ReleaseUnit, SystemdAdapter } from '../runtime/systemd/systemd-adapter.ts';
import { unitDefinition } from '../runtime/systemd/unit-definition.ts';
import { AgentAdapter } from '../self-upgrade/agent-adapter.ts';
import { isOwnComponent } from '../self-upgrade/own-component.ts';
import { KeyFileWatch } from '../signing/cometbft/key-file-watch.ts';
import { RivalKeys } from '../signing/cometbft/rival-keys.ts';
import { doubleSignCheckOf } from '../signing/cometbft/sign-check-height.ts';
import { SigningStateCopy } from '../signing/cometbft/signing-state-copy.ts';
import { ComponentKeys } from '../signing/keys/component-keys.ts';
import type { KeyedService } from '../signing/keys/service-keys.ts';
import { NodeMove } from '../state/node-move.ts';
import type { Component } from '../upgrade/executor/action.ts';

/** Shared by all adapters of one agent, so that a file is hashed once and daemon-reloads run one at a time. */
export interface SharedByAdapters {
  readonly hashes: FileHashes;
  readonly systemctl: Systemctl;
  /** The cache for downloads of a binary; absent for one that a single node runs. */
  readonly cacheFor?: (binaryName: string) => DownloadCache | undefined;
  /** Absent in local commands, which work without the control plane. */
  readonly gateway?: GatewayFiles;
}

/** Call once per process. */
export function sharedByAdapters(): SharedByAdapters {
  return { hashes: new FileHashes(), systemctl: new Systemctl() };
}

/** Creates the adapter for a component's `runtime.type`. No other module knows all the adapters. */
export function adapterFor(config: AgentConfig, component: ComponentConfig, shared: SharedByAdapters): RuntimeAdapter {
  if (runsInContainer(component)) return dockerAdapter(config, component, shared);
  const { runtime } = component;
  const files = {
    installPath: component.install_path,
    releasesDir: component.releases_dir,
    dataDir: component.data_dir,
    backupHome: component.backup_dir,
    hookPrograms: component.hook_programs,
    configRoots: component.config_roots,
    allowHttpHosts: config.allow_http_hosts,
    signedBy: component.signed_by ?? undefined,
    signatureThreshold: component.signature_threshold,
    credentials: { configured: config.download_credentials ?? [], stateDir: config.state_dir },
    cache: shared.cacheFor?.(component.binary_name),
    gateway: shared.gateway,
    keepFiles: component.keep_files ?? [],
    releaseFiles: component.release_files ?? [],
    allowPackages: component.allow_packages ?? false,
  };
  if (runtime.type === 'process') {
    return new ProcessAdapter(
      { ...files, binaryName: component.binary_name, runtime, stateDir: config.state_dir },
      shared,
    );
  }
  const unit = { ...files, unit: runtime.unit, releaseUnits: unitsOfRelease(config, component, shared.systemctl) };
  const parts = { ...shared, systemctl: shared.systemctl.forUser(runtime.user) };
  if (!isOwnComponent(component)) return new SystemdAdapter(unit, parts);
  return new AgentAdapter(unit, parts, { node: config.state_dir, host: hostStateDir(config) });
}

function dockerAdapter(config: AgentConfig, component: ContainerComponentConfig, { hashes }: SharedByAdapters) {
  const { container, socket, docker_config, compose, build } = component.runtime;
  return new DockerAdapter(
    {
      binaryName: component.binary_name,
      container,
      ...(compose && { compose }),
      ...(build && { build }),
      configRoots: component.config_roots,
      stateDir: config.state_dir,
      dataDir: component.data_dir,
      backupHome: component.backup_dir,
      hookPrograms: component.hook_programs,
    },
    { engine: new DockerApi(socket), hashes, ...(docker_config === null ? {} : { dockerConfig: docker_config }) },
  );
}

function runsInContainer(component: ComponentConfig): component is ContainerComponentConfig {
  return component.runtime.type === 'docker';
}

/** What an upgrade or a rollback needs of a component. */
export function componentFor(config: AgentConfig, component: ComponentConfig, shared: SharedByAdapters): Component {
  const { binary_name: binaryName, data_dir: dataDir, backup_dir: backupHome } = component;
  const move = isOwnComponent(component) ? undefined : new NodeMove(config.state_dir);
  const node = { probes: new ComponentProbes(component), dataDir };
  const doubleSignCheck = doubleSignCheckOf(node);
  const services = isOwnComponent(component) ? [] : restartedWith(config, component, shared.systemctl);
  const loadedKey = loadedKeyFile(config.state_dir, binaryName);
  const keys = new ComponentKeys(
    new KeyFileWatch(node, loadedKey),
    new RivalKeys(node, stateFile(join(config.state_dir, 'rival-keys', `${binaryName}.json`))),
    new SigningStateCopy(
      () => loadedKey.read()?.source,
      stateFile(join(config.state_dir, 'signing-state', `${binaryName}.json`)),
    ),
    services.map((service) => ({
      ...service,
      program: binaryName,
      isValidatorClient: node.probes.isValidatorClient && services.length === 1,
      record: stateFile(join(config.state_dir, 'started-with', `${service.name}.json`)),
    })),
  );
  return {
    binaryName,
    dataDir,
    backupHome,
    move,
    doubleSignCheck,
    keys,
    intent: intentFile(config.state_dir, binaryName),
    runtime: adapterFor(config, component, shared),
  };
}

function restartedWith(
  config: AgentConfig,
  component: ComponentConfig,
  system: Systemctl,
): Pick<KeyedService, 'name' | 'dataDir' | 'definition'>[] {
  const { binary_name: name, data_dir: dataDir } = component;
  if (runsInContainer(component)) {
    const engine = new DockerApi(component.runtime.socket);
    return [{ name, dataDir, definition: () => containerDefinition(engine, component.runtime.container) }];
  }
  if (component.runtime.type === 'process') {
    const { env, command } = component.runtime;
    const words = [...Object.entries(env).map((pair) => pair.join('=')), ...command];
    return [{ name, dataDir, definition: async () => commandDefinition(words) }];
  }
  return unitsOfRelease(config, component, system).map((one) => ({
    name: one.unit,
    dataDir: one.dataDir,
    definition: () => unitDefinition(one.systemctl, one.unit, component.install_path),
  }));
}

/**
 * The units that run a component's release, in start order: its own and its `additional_units`, and those of the
 * node's other components with the same `install_path`. Replacing the file upgrades them all, whichever was named.
 */
function unitsOfRelease({ components }: AgentConfig, component: ComponentConfig, system: Systemctl): ReleaseUnit[] {
  const sharing = components.filter(({ install_path }) => install_path === component.install_path);
  const units = (sharing.includes(component) ? sharing : [component]).flatMap(({ runtime, data_dir }) => {
    if (runtime.type !== 'systemd') return [];
    const systemctl = system.forUser(runtime.user);
    const listed = [{ unit: runtime.unit, data_dir }, ...(runtime.additional_units ?? [])];
    return listed.map((entry) => ({ unit: entry.unit, systemctl, dataDir: entry.data_dir ?? data_dir }));
  });
  return units.filter(
    (one) => units.find(({ unit, systemctl }) => unit === one.unit && systemctl === one.systemctl) === one,
  );
}

/** The checkpoints of a component. Everything else that agent.yaml locates is kept out of them. */
export function checkpointsFor(config: AgentConfig, component: ComponentConfig): Checkpoints {
  const { checkpoint } = component;
  const programs = config.components.flatMap((one) => [
    one.install_path,
    one.releases_dir,
    one.backup_dir,
    ...(one.release_files ?? []),
    ...one.hook_programs,
  ]);
  return new Checkpoints({
    stateDir: join(config.state_dir, 'checkpoints', component.binary_name),
    dataDir: component.data_dir,
    paths: checkpoint?.paths,
    exclude: checkpoint?.exclude,
    programPaths: [config.state_dir, hostStateDir(config), ...programs.flatMap((path) => path ?? [])],
    configRoots: component.config_roots,
    otherDataDirs: config.components.filter((other) => other !== component).map(({ data_dir }) => data_dir),
    keepNames: (component.keep_files ?? []).map((path) => basename(path)),
    keepHours: checkpoint?.keep_hours,
    minFreeGb: checkpoint?.min_free_gb,
    neverSigns: checkpoint?.never_signs,
  });
}
