import type { ComponentConfig } from '../config/agent-config.ts';
import { safeLine } from '../discovery/discovery-text.ts';
import type { HostFacts, Service } from '../discovery/facts/host-facts.ts';
import type { HostDifference } from '../upgrade/executor/action.ts';

export const REFRESH = 'hoodcloud-agent refresh';
export const APPLY_IT = `To update agent.yaml, run on the host: ${REFRESH}`;

/** One reading of the host. */
export interface HostReading {
  readonly facts: HostFacts;
  /** The configured services that systemd or the engine says do not exist. One that could not be asked is not listed. */
  readonly missing: ReadonlySet<string>;
  /** Whether a connection to the URL's port is refused. */
  isClosed(url: URL): Promise<boolean>;
}

/** A field of a component in agent.yaml and its new value. Undefined removes it, and the index -1 appends. */
export type FieldEdit = readonly [path: readonly (string | number)[], value: unknown];

/** One way in which the host contradicts agent.yaml. */
export interface Difference extends Pick<HostDifference, 'breaks' | 'port' | 'inUnit'> {
  readonly found: string;
  readonly advice: string;
  /** Absent if only the operator can resolve it. */
  readonly fix?: readonly FieldEdit[] | 'remove';
}

export interface ComponentChange extends Difference {
  /** The node's name in agent.yaml. */
  readonly node: string;
  readonly component: string;
  /** The change makes the node a validator. */
  readonly isValidator?: boolean;
}

/** A running node, or part of one, that agent.yaml lacks. */
export interface NewService extends Difference {
  readonly service: string;
  /** The configured node that it belongs to; null if it is a new node. */
  readonly node: string | null;
  /** Set if it moves there from another node of agent.yaml. */
  readonly from?: Pick<ComponentChange, 'node' | 'component'>;
  readonly isValidator: boolean;
}

export interface HostChanges {
  readonly changed: readonly ComponentChange[];
  readonly added: readonly NewService[];
}

export function differenceText({ found, advice }: Difference): string {
  return safeLine(`${found}. ${advice}`);
}

/** The component's services as discovery names them, the main one first. The process runtime has none. */
export function serviceNames({ runtime }: ComponentConfig): string[] {
  if (runtime.type !== 'systemd') return runtime.type === 'docker' ? [runtime.container] : [];
  const units = [runtime, ...(runtime.additional_units ?? [])];
  return units.map(({ unit }) => (runtime.user === null ? unit : `${runtime.user}/${unit}`));
}

export function serviceOf({ services }: HostFacts, component: ComponentConfig): Service | undefined {
  return services.find(({ name }) => name === serviceNames(component)[0]);
}

/** Whether the operator's list has the service. A unit may be named without `.service`. */
export function isListed(list: readonly string[] | undefined, service: string): boolean {
  return list?.some((name) => name === service || `${name}.service` === service) ?? false;
}

export function portOf(url: URL): number {
  return Number(url.port || (url.protocol === 'https:' ? 443 : 80));
}
