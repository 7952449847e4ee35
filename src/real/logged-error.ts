/** What the log shows of an error. Its other fields stay out, since the errors of HTTP clients carry their requests with all credentials. */
import { withoutQuotedCredentials } from '../core/quoted-credentials.js';
import { messageOf } from '../core/values.js';

/** A message may quote a whole argument. */
const TEXT_LENGTH_MAX = 4_000;
const CAUSES_MAX = 3;

export interface LoggedError {
  readonly name: string;
  readonly message: string;
  readonly code?: string | number;
  /** Only the frames. */
  readonly stack: string;
  readonly cause?: LoggedError;
}

export function loggedError(thrown: unknown, causes: number = CAUSES_MAX): LoggedError {
  const isError = thrown instanceof Error;
  const {
    code,
    cause,
    stack = '',
  }: { readonly code?: unknown; readonly cause?: unknown; readonly stack?: unknown } = isError ? thrown : {};
  return {
    name: isError ? thrown.name : typeof thrown,
    message: withoutQuotedCredentials(textOf(thrown)).slice(0, TEXT_LENGTH_MAX),
    ...((typeof code === 'string' || typeof code === 'number') && { code }),
    stack: (String(stack).match(/^ +at .*/gm) ?? []).join('\n').slice(0, TEXT_LENGTH_MAX),
    ...(cause !== undefined && causes > 0 && { cause: loggedError(cause, causes - 1) }),
  };
}

/** Code may throw a value of its caller, such as `{ "toString": 1 }`. */
function textOf(thrown: unknown): string {
  try {
    const message: unknown = messageOf(thrown);
    return String(message);
  } catch {
    return 'a value that cannot be converted to a string';
  }
}
