import type { ConfigPreview } from '../../config-edits/config-preview.ts';

/** A change to a command line: all of it, or single flags. */
export type ArgsChange =
  | { readonly replace: readonly string[] }
  | {
      /** A null value is a flag that takes none. */
      readonly set: readonly { readonly name: string; readonly value: string | null }[];
      readonly remove: readonly string[];
    };

/** What an attempt changes in the service's definition. */
export interface DefinitionChange {
  /** Becomes the image's tag where the definition needs one. */
  readonly version: string;
  /** Null: the arguments stay. */
  readonly args: ArgsChange | null;
  /** For a rollback: the attempt whose changes are reverted. */
  readonly undoesAttemptId: string | null;
}

/** The part of a wanted artifact that the definition depends on. */
export interface DefinedArtifact {
  readonly url: string;
  readonly checksum: string;
  readonly definition?: DefinitionChange;
}

/**
 * A container's arguments, and the Compose files from which the operator creates it again. They are written with the
 * configs, while the service is stopped. `write` and `restore` are idempotent, also after a crash in the middle.
 */
export interface ServiceDefinition {
  /** What `write` would change. Changes nothing. @throws AgentError if it cannot be written */
  preview(artifact: DefinedArtifact): Promise<ConfigPreview[]>;
  isWritten(artifact: DefinedArtifact, backupDir: string): Promise<boolean>;
  /** Records in the backup what it changes, before it changes it. */
  write(artifact: DefinedArtifact, backupDir: string, signal: AbortSignal): Promise<void>;
  /** @returns what the operator has to revert */
  restore(artifact: DefinedArtifact, backupDir: string, signal: AbortSignal): Promise<readonly string[]>;
}
