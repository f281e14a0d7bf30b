/** A missing prerequisite. `advice` says how to fix it. */
export class SetupError extends Error {
  constructor(message, advice, options) {
    super(message, options);
    this.name = 'SetupError';
    this.advice = advice;
  }
}
