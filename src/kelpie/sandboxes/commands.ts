/** Commands for the sandboxes of actors, as callers write them, and their outcomes. */
import type { OptionNames } from '../../core/options.js';
import { SandboxError, type SandboxErrorCode, type SandboxResult } from '../../core/ports.js';
import { KelpieError, checkCallOptions } from '../values/errors.js';
import { type ActorRef, actorRef } from '../values/ids.js';
import { type Json, utf8 } from '../values/json.js';
import { MESSAGE_BYTES_MAX } from '../settings/limits.js';

export const SANDBOXES = 'sandboxes';

/** The actor that runs the commands of this name. Errors: `invalid-argument`, `too-large`. */
export const sandboxRef = (id: string): ActorRef => actorRef(SANDBOXES, id);

/** The argument of `run`. */
export type RunCommand = {
  readonly program: string;
  readonly args?: readonly string[];
  readonly input?: string;
  /** 30 s when absent. */
  readonly timeoutMicros?: number;
  /** 100,000 when absent. */
  readonly outputBytesMax?: number;
  /** The files hold no compiled programs, so nodes of every architecture may continue with them. */
  readonly portable?: boolean;
};

/** The answer of `run`. After a failure the files are as they were before. */
export type CommandOutcome =
  | { readonly kind: 'exit'; readonly exitCode: number; readonly output: string; readonly errors: string }
  | { readonly kind: 'failed'; readonly code: SandboxErrorCode; readonly message: string };

const FIELDS: OptionNames<RunCommand> = {
  program: true,
  args: true,
  input: true,
  timeoutMicros: true,
  outputBytesMax: true,
  portable: true,
};

const TIMEOUT_MICROS_MAX = 60_000_000;
const OUTPUT_BYTES_MAX = 200_000;
const ARGS_MAX = 1_000;

/** Programs print any bytes. */
const lenient = new TextDecoder();

/** Errors: SandboxError `too-large` when no response can hold it, since JSON takes six bytes for a control character. */
export function outcomeOf({ exitCode, output, errors }: SandboxResult): CommandOutcome {
  const outcome = { kind: 'exit', exitCode, output: lenient.decode(output), errors: lenient.decode(errors) } as const;
  if (utf8(JSON.stringify(outcome)).length <= MESSAGE_BYTES_MAX) return outcome;
  throw new SandboxError('too-large', `the output takes more than ${MESSAGE_BYTES_MAX} bytes as JSON; print binary data as base64`);
}

/** Errors: `invalid-argument`, with the field. */
export function commandOf(payload: Json): Required<RunCommand> {
  const fields = typeof payload === 'object' && payload !== null && !Array.isArray(payload) ? (payload as Partial<RunCommand>) : {};
  checkCallOptions('run of a sandbox', fields, FIELDS);
  const { program, args = [], input = '', timeoutMicros = 30_000_000, outputBytesMax = 100_000, portable = false } = fields;
  const wrong = (field: string, expected: string): KelpieError =>
    new KelpieError(
      'invalid-argument',
      `${field} of a command must be ${expected}, is ${JSON.stringify(fields[field as keyof RunCommand])}`,
    );
  if (typeof program !== 'string') throw wrong('program', 'the name of a program');
  if (!Array.isArray(args) || args.length > ARGS_MAX || !args.every((arg) => typeof arg === 'string' && !arg.includes('\0'))) {
    throw wrong('args', `a list of at most ${ARGS_MAX} strings without NUL`);
  }
  if (typeof input !== 'string') throw wrong('input', 'a string');
  if (!Number.isSafeInteger(timeoutMicros) || timeoutMicros < 1 || timeoutMicros > TIMEOUT_MICROS_MAX) {
    throw wrong('timeoutMicros', `an integer from 1 to ${TIMEOUT_MICROS_MAX}`);
  }
  if (!Number.isSafeInteger(outputBytesMax) || outputBytesMax < 0 || outputBytesMax > OUTPUT_BYTES_MAX) {
    throw wrong('outputBytesMax', `an integer from 0 to ${OUTPUT_BYTES_MAX}`);
  }
  if (typeof portable !== 'boolean') throw wrong('portable', 'true or false');
  return { program, args, input, timeoutMicros, outputBytesMax, portable };
}

/** For the model of an agent. */
export function outcomeText(outcome: CommandOutcome): string {
  if (outcome.kind === 'failed') return `error: ${outcome.code}: ${outcome.message}`;
  const { exitCode, output, errors } = outcome;
  return exitCode === 0 ? output : `error: exit code ${exitCode}\n${output}${errors}`;
}
