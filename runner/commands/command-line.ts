/** Reads the command line and runs it. Each subcommand is a file in this folder. This file has what they share: error messages and exit codes. */
import yargs from 'yargs';
import { EXIT } from '../../src/core/run.js';
import { nearest } from '../../src/core/nearest.js';
import { STANDARD_INPUT } from '../histories/standard-input.js';
import { packageVersion } from '../files/current-origin.js';
import { remedyOf } from '../files/write-whole.js';
import { printError } from '../output/print.js';
import { catchOutput, ownStream } from '../output/program-output.js';
import type { Command } from './command.js';
import { COMMANDS } from './commands.js';
import { Interrupted } from './interrupt.js';
import { UsageError } from '../../src/core/usage-error.js';
import { withSourceFiles } from '../runs/source-frames.js';
import { keepPathsExact } from '../output/secret-sources.js';

/** What @types/yargs lacks. */
interface Untyped {
  usageConfiguration(options: object): void;
  getInternalMethods(): { getUsageInstance(): { cacheHelpMessage(): void } };
}

const WIDTH = 110;
/** How long a timer or a server that a user's module has started may keep a finished command alive. */
const LINGER_MS = 1_000;
const given = process.argv.slice(2);
const [asked = ''] = given;
/** Those that are among the arguments. A flag may stand before the name of the command. */
const loaded = new Map<string, Command>();

// The modules of a user are loaded on this thread too. One that ends the process must not turn the result into a pass.
process.once('exit', endedEarly).on('uncaughtException', uncaught);
try {
  for (const name of given) {
    const entry = Object.hasOwn(COMMANDS, name) ? COMMANDS[name] : undefined;
    if (entry !== undefined) loaded.set(name, await entry.load());
  }
  await parseAndCall();
} catch (error) {
  process.exitCode = report(error);
}
const result = process.exitCode;
process.off('exit', endedEarly).prependOnceListener('exit', (code) => {
  if (code === 0) process.exitCode = result;
});
setTimeout(() => {
  // A slow reader of a pipe must still get all output.
  ownStream(process.stdout).write('', () => ownStream(process.stderr).write('', () => process.exit()));
}, LINGER_MS).unref();

/** Node would print the error unmasked. */
function uncaught(error: unknown): void {
  // A user's module handles its own errors.
  if (process.listenerCount('uncaughtException') > 1) return;
  printError(withSourceFiles(unexpected(error)));
  process.exit(process.exitCode || EXIT.usage);
}

function endedEarly(): void {
  printError(
    'the process ended before the command had a result. A module that a simulation or the config imports may have called process.exit(), thrown in a callback, or awaited something that never settles; start such a script as a host, or import only its data',
  );
  process.exitCode = EXIT.usage;
}

async function parseAndCall(): Promise<void> {
  // yargs drops an argument that is only a hyphen.
  const parser = yargs(given.map((argument) => (argument === '-' ? STANDARD_INPUT : argument)))
    .scriptName('kelpie-dst')
    .usage(
      '$0 <command>\n\nDeterministic simulation testing. Runs the Kelpie actor runtime, or your own system, under faults with simulated time, network and disk. Each run is checked against invariants and TLA+ specs, and TLC can confirm it. A seed makes a failure replayable. Start with: $0 run --seed 42',
    )
    // Without this, yargs would translate parts of the help.
    .locale('en')
    .wrap(WIDTH)
    .demandCommand(1, 'no command is given')
    .strict()
    .help()
    .alias('help', 'h')
    .version(packageVersion())
    .epilogue('Exit codes: 0 no bug found, 1 bug found, 2 wrong usage or environment, 3 undecided, 130 interrupted.')
    .middleware(({ help, version }) => {
      // yargs prints these itself.
      if (help !== true && version !== true) catchOutput();
    })
    .middleware(keepPathsExact)
    .exitProcess(false)
    .fail((message: string | null, error: Error | undefined) => {
      throw error ?? new UsageError(withSuggestion(message ?? 'wrong usage'));
    });
  const untyped = parser as unknown as Untyped;
  // Numbers and durations are parsed from strings, so the types would mislead.
  untyped.usageConfiguration({ 'hide-types': true });
  // yargs would lay out the help of every command that runs, in case its handler shows it. None does, and it is slow.
  untyped.getInternalMethods().getUsageInstance().cacheHelpMessage = () => undefined;
  for (const [name, { command, describe }] of Object.entries(COMMANDS))
    parser.command({ command, describe, handler() {}, ...loaded.get(name) });
  await parser.parseAsync();
}

function report(error: unknown): number {
  if (error instanceof Interrupted) {
    printError('interrupted');
    return EXIT.interrupted;
  }
  // yargs throws a YError for its own errors.
  if (error instanceof UsageError || (error instanceof Error && error.name === 'YError')) {
    printError(`${error.message}\nSee 'kelpie-dst ${Object.hasOwn(COMMANDS, asked) ? `${asked} ` : ''}--help'.`);
  } else {
    printError(withSourceFiles(unexpected(error)));
  }
  return EXIT.usage;
}

/** An error of the system has a code, such as EROFS. For any other one, the stack says where it comes from. */
function unexpected(error: unknown): string {
  if (!(error instanceof Error)) return `the command failed: ${String(error)}`;
  const { code, syscall } = error as NodeJS.ErrnoException;
  if (code !== undefined && syscall !== undefined) return `the command failed: ${error.message}; ${remedyOf(error)}`;
  return `the command failed: ${error.stack ?? error.message}`;
}

/** Adds similar names to the message about an unknown command or flag. */
function withSuggestion(message: string): string {
  const [, name] = /^Unknown (?:command|argument)s?: ([^,]+)/.exec(message) ?? [];
  if (name === undefined) return message;
  const flags = loaded.get(asked)?.flags;
  // yargs omits the dashes of the flag.
  const near = flags === undefined ? nearest(name, Object.keys(COMMANDS)) : nearest(name, Object.keys(flags)).replaceAll(/'(?=\w)/g, "'--");
  return near === '' ? message : `${message}; did you mean ${near}?`;
}
