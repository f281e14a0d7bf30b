import { status } from '@grpc/grpc-js';

/** An error for the agent's operator: a gRPC status and a message that says what to do. */
export class GatewayError extends Error {
  readonly code: number;
  readonly details: string;

  constructor(code: number, details: string) {
    super(details);
    this.name = new.target.name;
    this.code = code;
    this.details = details;
  }
}

/** The join token is unknown, used or expired. */
export class JoinRefusedError extends GatewayError {}

/** The credential is missing, unknown or revoked, or its node may not connect. */
export class NotAuthenticatedError extends GatewayError {
  constructor(details: string) {
    super(status.UNAUTHENTICATED, details);
  }
}

/** An invalid message from an agent. It is not stored, and the stream is closed. */
export class BadMessageError extends GatewayError {
  constructor(details: string) {
    super(status.INVALID_ARGUMENT, details);
  }
}
