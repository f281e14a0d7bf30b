import { AgentError } from '../../errors/agent-error.ts';

/** The refusal of a command whose field is invalid. */
export function invalidPayload(field: string, problem: string): AgentError {
  return new AgentError('invalid_payload', `the command is refused, ${field}: ${problem}`);
}
