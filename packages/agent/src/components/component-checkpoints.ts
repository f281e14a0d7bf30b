import { basename, join } from 'node:path';
import { Checkpoints } from '../checkpoint/checkpoints.ts';
import type { AgentConfig, ComponentConfig } from '../config/agent-config.ts';
import { hostStateDir } from '../config/host-nodes.ts';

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
