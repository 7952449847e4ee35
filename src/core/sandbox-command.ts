/** The check of a command, which simulated and real sandboxes share. */
import { type OptionNames, rejectInput, wrongOption, wrongShape } from './options.js';
import { type SandboxCommand, SandboxError } from './sandbox-port.js';

const FIELDS: OptionNames<SandboxCommand> = { program: true, args: true, input: true, timeoutMicros: true, outputBytesMax: true };

/** The command, with a string as `input` encoded in UTF-8. Errors: SandboxError `invalid-argument`. */
export function checkedCommand(command: SandboxCommand): SandboxCommand {
  const wrong = wrongShape('sandbox.run', command, FIELDS);
  if (wrong !== undefined) throw new SandboxError('invalid-argument', wrong);
  const unknown = wrongOption('sandbox.run', command, FIELDS);
  if (unknown !== undefined) rejectInput(unknown, new SandboxError('invalid-argument', unknown));
  const { program, args, timeoutMicros, outputBytesMax } = command;
  const refuse = (problem: string): never => {
    throw new SandboxError('invalid-argument', `${program}: ${problem}`);
  };
  if (!Number.isSafeInteger(timeoutMicros) || timeoutMicros < 1) refuse(`timeoutMicros must be an integer from 1, not ${timeoutMicros}`);
  if (!Number.isSafeInteger(outputBytesMax) || outputBytesMax < 0)
    refuse(`outputBytesMax must be an integer from 0, not ${outputBytesMax}`);
  if (!Array.isArray(args ?? [])) refuse('args must be an array of strings');
  const input: unknown = command.input ?? undefined;
  if (input === undefined || ArrayBuffer.isView(input)) return command;
  if (input instanceof ArrayBuffer) return { ...command, input: new Uint8Array(input) };
  return typeof input === 'string' ? { ...command, input: new TextEncoder().encode(input) } : refuse('input must be a Uint8Array');
}
