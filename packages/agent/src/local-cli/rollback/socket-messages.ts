import type { JsonValue } from '@bufbuild/protobuf';
import type { ExecutionProgress } from '../../upgrade/executor/executor.ts';
import type { AgreedRollback } from './local-rollback.ts';
import type { RollbackPreview } from './rollback-preview.ts';

/** A local CLI request to the running agent: one JSON document per line, over a socket that only root can open. */
export type SocketRequest =
  | { readonly do: 'preview'; readonly binaryName: string; readonly attemptId: string | null }
  | { readonly do: 'roll_back'; readonly binaryName: string; readonly agreed: AgreedRollback };

/** The agent's response. Anything but a progress update ends the request. */
export type SocketAnswer =
  | { readonly preview: RollbackPreview }
  | { readonly progress: ExecutionProgress }
  /** CommandResult as protobuf JSON. */
  | { readonly result: JsonValue }
  | { readonly error: { readonly code: string; readonly message: string } };

export const LOCAL_SOCKET = 'hand.sock';
