import { fromJson } from '@bufbuild/protobuf';
import { UpgradePayloadSchema } from '@hoodcloud/contracts/wire/agent-v1';
import type { AttemptRecord } from '../record/attempt-record.ts';

/**
 * The newest attempt that the agent started because the node had reached the fork at this height. An upgrade by command
 * does not count, because it may have been requested before the height.
 * @param records newest first
 */
export function earlierSwap(
  records: readonly AttemptRecord[],
  binaryName: string,
  height: number,
): AttemptRecord | undefined {
  return records.find((record) => {
    if (record.binaryName !== binaryName) return false;
    const { activation } = fromJson(UpgradePayloadSchema, record.payload);
    return activation !== undefined && Number(activation.height) === height;
  });
}
