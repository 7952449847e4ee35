/**
 * A mistake of the caller, not a bug of the program under test. Commands print the message alone and end with exit code 2.
 * @example
 * if (error instanceof UsageError) console.error(error.message);
 */
export class UsageError extends Error {
  override readonly name = 'UsageError';
}
