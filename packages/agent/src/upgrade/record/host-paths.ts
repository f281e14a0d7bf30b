import { isAbsolute, join } from 'node:path';
import type { UpgradePayload } from '@hoodcloud/contracts/wire/agent-v1';

/**
 * Resolves relative config paths when a command arrives, so that its record and its backup name the real files.
 * A path is not normalized, because the check of `config_roots` must still see a `..` to refuse it.
 */
export function withHostPaths(payload: UpgradePayload, dataDir: string): UpgradePayload {
  const onHost = <File extends { path: string }>(file: File): File =>
    isAbsolute(file.path) ? file : { ...file, path: join(dataDir, '/') + file.path };
  return { ...payload, configEdits: payload.configEdits.map(onHost), configFiles: payload.configFiles.map(onHost) };
}
