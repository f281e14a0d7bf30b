import { create, fromBinary, toBinary } from '@bufbuild/protobuf';
import type { OneWayCause } from '@hoodcloud/domain/health/undo-rule';
import { OneWay, type UpgradePayload, UpgradePayloadSchema } from './agent-v1.ts';

/** Bytes of a payload, as `agent_commands.payload` holds them before any encryption. */
export function encodeUpgradePayload(payload: UpgradePayload): Buffer {
  return Buffer.from(toBinary(UpgradePayloadSchema, payload));
}

/** Adds the attempt's id to a payload that was encoded without one. Protobuf merges concatenated messages. */
export function withAttemptId(attemptId: string, encoded: Uint8Array): Buffer {
  return Buffer.concat([toBinary(UpgradePayloadSchema, create(UpgradePayloadSchema, { attemptId })), encoded]);
}

/** @throws when the bytes are not an `UpgradePayload` */
export function decodeUpgradePayload(bytes: Uint8Array): UpgradePayload {
  return fromBinary(UpgradePayloadSchema, bytes);
}

/** A control plane before 0.4.0 names only forks. */
export function oneWayCauseOf({ oneWay, fork, activation }: UpgradePayload): OneWayCause {
  if (oneWay === OneWay.FORK || fork !== undefined || activation !== undefined) return 'fork';
  return oneWay === OneWay.DATA ? 'data' : null;
}
