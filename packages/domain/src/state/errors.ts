/** An expected refusal with a stable code and a message for the operator. */
export class DomainError extends Error {
  readonly code: string;
  readonly details: Readonly<Record<string, unknown>>;

  constructor(code: string, message: string, details: Readonly<Record<string, unknown>> = {}) {
    super(message);
    this.name = new.target.name;
    this.code = code;
    this.details = details;
  }
}

/** A status change that the state machine's transition table does not allow. */
export class IllegalTransitionError extends DomainError {
  constructor(machine: string, from: string, to: string, legal: readonly string[]) {
    const may = legal.length > 0 ? `may become ${legal.join(', ')}` : 'is final';
    super('illegal_transition', `${machine} can't go from ${from} to ${to}: ${from} ${may}`, { machine, from, to });
  }
}
