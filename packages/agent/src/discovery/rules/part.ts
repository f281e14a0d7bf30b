import type { Role } from '@hoodcloud/contracts/presets/clients/preset';
import type { Service, ServiceRuntime } from '../facts/host-facts.ts';
import type { Address } from './addresses.ts';
import type { ChainFinding } from './chain.ts';
import type { Endpoints } from './endpoints.ts';
import type { HealthSource } from './findings.ts';
import type { Installation } from './install-path.ts';
import type { ValidatorClient } from './validator-client.ts';

/** One service that runs a client. A node has one or more. */
export interface Part {
  readonly service: Service;
  readonly runtime: ServiceRuntime;
  readonly name: string;
  readonly preset: string | null;
  readonly health?: HealthSource;
  /** Null for a client without a preset. */
  readonly role: Role | null;
  readonly version: string | null;
  readonly isRunning: boolean;
  readonly chain: ChainFinding;
  /** Null if it is not known. */
  readonly isValidator: boolean | null;
  /** Null for a container, and while a question is open. */
  readonly installation: Installation | null;
  /** On the host. Null while a question is open. */
  readonly dataDir: string | null;
  readonly releaseFiles?: readonly string[];
  readonly configRoots: readonly string[];
  readonly endpoints: Endpoints['configs'];
  /** Set if it runs Ethereum validators. */
  readonly validatorClient?: ValidatorClient;
  /** Where it connects to the part that it depends on; null if that is not known. */
  readonly upstream: readonly Address[] | null;
}

/** Text as a `binary_name`. */
export function componentName(text: string): string {
  return (
    text
      .replace(/[^\w.-]+/g, '-')
      .replace(/^[^A-Za-z0-9]+/, '')
      .slice(0, 80) || 'node'
  );
}
