import { controlPlaneProgram } from '../../tools/build/build-controlplane.mjs';

/** vitest's global set-up: builds the control plane once, so that files that start together do not each build it. */
export async function setup(): Promise<void> {
  await controlPlaneProgram();
}
