import { mkdir, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { afterEach, beforeEach, describe, it } from 'vitest';
import { ARTIFACT_CASES } from './artifact-cases.ts';
import { BACKUP_CASES } from './backup-cases.ts';
import { CONFIG_CASES } from './config-cases.ts';
import type { ConformanceService, ContractCase, ContractScene } from './contract-case.ts';
import { setScene } from './contract-scene.ts';
import { FINGERPRINT_CASES } from './fingerprint-cases.ts';
import { HOLD_CASES } from './hold-cases.ts';
import { SERVICE_CASES } from './service-cases.ts';

const PATIENCE_MS = 60_000; // generous, so that a busy machine does not fail the suite

/** The requirements of the contract in `runtime-adapter.ts`, by subject. Each test title continues its subject. */
export const RUNTIME_CONTRACT: Readonly<Record<string, readonly ContractCase[]>> = {
  'the service': SERVICE_CASES,
  'the hold': HOLD_CASES,
  'the artifact': ARTIFACT_CASES,
  'the backup': BACKUP_CASES,
  'a config': CONFIG_CASES,
  'the fingerprint': FINGERPRINT_CASES,
};

/** Defines a test for each requirement of the contract. Every adapter must pass all of them. */
export function describeRuntimeContract(name: string, makeService: () => Promise<ConformanceService>): void {
  describe(`the contract of a runtime adapter, kept by ${name}`, () => {
    let scene: ContractScene;
    beforeEach(async () => {
      const service = await makeService();
      scene = await setScene(service, service.adapter(), PATIENCE_MS);
    });
    afterEach(() => scene.service.dispose());

    for (const [subject, sentences] of Object.entries(RUNTIME_CONTRACT)) {
      describe(subject, () => {
        for (const { says, holds } of sentences) it(says, () => holds(scene));
      });
    }
  });
}

/** Writes a file and creates its parent directories. */
export async function writeWithFolders(path: string, content: string | Buffer, mode: number): Promise<void> {
  await mkdir(dirname(path), { recursive: true });
  await writeFile(path, content, { mode });
}

/** Where a backup keeps its copy of the binary. */
export function backupCopy(backupDir: string, binary: string): string {
  return join(backupDir, 'binaries', binary);
}
