import { join } from 'node:path';
import type { Probe } from '@hoodcloud/contracts/wire/agent-v1';
import type { MomentWait } from '../../upgrade/executor/action.ts';
import { validatorKeys } from '../ethereum/duty-wait.ts';
import type { SigningSource } from '../signing-reader.ts';
import { momentWait } from './moment-wait.ts';
import { SigningWatch } from './signing-watch.ts';

interface Signing {
  readonly signing: SigningWatch;
  readonly validatorKeys: () => Promise<readonly string[] | null>;
  readonly momentWait: (probes: readonly Probe[]) => MomentWait | null;
}

/** Gives each component of one node its signing watch, and its wait for a good moment to stop. */
export function withSigning<T extends SigningSource['component'] & { readonly binaryName: string }>(
  components: readonly T[],
  stateDir: string,
): (T & Signing)[] {
  const watches: SigningWatch[] = [];
  return components.map((component) => {
    const node = { component, siblings: components.filter((other) => other !== component) };
    const signing = new SigningWatch({ ...node, statePath: join(stateDir, 'signing', `${component.binaryName}.json`) });
    watches.push(signing);
    return {
      ...component,
      signing,
      validatorKeys: () => validatorKeys({ ...node, probes: [] }),
      momentWait: (probes) => momentWait({ ...node, probes }, watches),
    };
  });
}
