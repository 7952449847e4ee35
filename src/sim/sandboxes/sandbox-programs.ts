/**
 * The programs in the image of simulated sandboxes. Each is there twice: as `NAME`, and as `NAME.wasm`, which is compiled before its first run.
 * Their files are texts by name.
 */
import type { Bytes, Micros, Random } from '../../core/ports.js';

export interface ProgramInput {
  readonly args: readonly string[];
  readonly input: Bytes;
  readonly outputBytesMax: number;
  readonly files: Map<string, string>;
  readonly random: Random;
}

/** What a program does. It works for `micros`, or until it is ended if that is absent. */
export interface ProgramOutcome {
  readonly micros?: Micros;
  readonly exitCode: number;
  readonly output: string;
  readonly errors: string;
}

type SimulatedProgram = (input: ProgramInput) => ProgramOutcome;

/** Sandboxes have less memory than `grow` takes. A program that needs more is killed (signal 9). */
const OUT_OF_MEMORY = 128 + 9;
const WORK_MICROS_MIN: Micros = 500;
const WORK_MICROS_MAX: Micros = 150_000;
/** More than any caller takes. */
const FLOOD_BYTES = 20_000_000;

const worked = (random: Random, output: string, exitCode = 0, errors = ''): ProgramOutcome => ({
  micros: random.between(WORK_MICROS_MIN, WORK_MICROS_MAX),
  exitCode,
  output,
  errors,
});

const PROGRAMS: Readonly<Record<string, SimulatedProgram>> = {
  /** Prints each argument, followed by a NUL. */
  arguments: ({ args, random }) => worked(random, args.map((arg) => `${arg}\0`).join('')),
  /** Adds its input to the end of a file and prints the file. */
  append({ args: [name = 'notes'], input, files, random }) {
    const text = (files.get(name) ?? '') + new TextDecoder().decode(input);
    files.set(name, text);
    return worked(random, text);
  },
  fail: ({ random }) => worked(random, '', 3, 'broken'),
  /** It is ended at the first byte beyond the limit. */
  flood: ({ random, outputBytesMax }) => worked(random, 'x'.repeat(Math.min(outputBytesMax + 1, FLOOD_BYTES))),
  grow: ({ random }) => worked(random, '', OUT_OF_MEMORY),
  spin: () => ({ exitCode: 0, output: '', errors: '' }),
};

const WASM = '.wasm';

export const PROGRAM_NAMES: readonly string[] = Object.keys(PROGRAMS)
  .flatMap((name) => [name, `${name}${WASM}`])
  .sort();

export const isWasm = (name: string): boolean => name.endsWith(WASM);

export const findProgram = (name: string): SimulatedProgram | undefined => {
  const base = isWasm(name) ? name.slice(0, -WASM.length) : name;
  return Object.hasOwn(PROGRAMS, base) ? PROGRAMS[base] : undefined;
};
