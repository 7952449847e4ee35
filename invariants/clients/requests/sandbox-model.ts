/** What the programs of simulated sandboxes do to their files, and what their caller learns. */
import type { Answer, Command } from './request.js';

export type Files = Readonly<Record<string, string>>;

const exit = (output: string, exitCode = 0, errors = ''): Answer => ({ result: { kind: 'exit', exitCode, output, errors } });
const failed = (code: string): Answer => ({ result: { kind: 'failed', code } });
const KILLED = 137;
const TIMEOUT_MICROS_MAX = 60_000_000;
const OUTPUT_BYTES = 100_000;
const OUTPUT_BYTES_MAX = 200_000;

/** A failure leaves the files as they were. */
export function run(files: Files, command: Command): readonly [Files, Answer] {
  const { program, args = [], input = '', timeoutMicros = 1, outputBytesMax = OUTPUT_BYTES } = command;
  if (timeoutMicros < 1 || timeoutMicros > TIMEOUT_MICROS_MAX || outputBytesMax > OUTPUT_BYTES_MAX)
    return [files, { refused: 'invalid-argument' }];
  switch (program.replace(/\.wasm$/, '')) {
    case 'append': {
      const [name = 'notes'] = args;
      const text = (files[name] ?? '') + input;
      return new TextEncoder().encode(text).length > outputBytesMax
        ? [files, failed('too-large')]
        : [{ ...files, [name]: text }, exit(text)];
    }
    case 'arguments':
      return [files, exit(args.map((arg) => `${arg}\0`).join(''))];
    case 'fail':
      return [files, exit('', 3, 'broken')];
    case 'grow':
      return [files, exit('', KILLED)];
    case 'flood':
      return [files, failed('too-large')];
    case 'spin':
      return [files, failed('timeout')];
    default:
      return [files, failed('unknown-program')];
  }
}
