/** The flags with which `run` and `replay` show what the programs of a run do: their output, and a debugger. */
import type { InferredOptionTypes } from 'yargs';
import { lastLines, logsText, outputLines } from '../../reports/logs.js';
import type { CaseOutcome } from '../runs/run-case.js';
import { UsageError } from '../../src/core/usage-error.js';
import { printText } from '../output/print.js';
import { once, wholeNumber } from './flags.js';

const PORT_DEFAULT = 9229;
const PORT_MAX = 65_535;

export const LOGS_FLAG = {
  type: 'boolean',
  default: false,
  describe: 'Print the output of all hosts merged, with simulated time',
} as const;

export const DEBUG_FLAGS = {
  debug: { type: 'boolean', default: false, describe: 'Wait for a debugger, then run without a watchdog' },
  at: { type: 'string', describe: 'With --debug: pause in your code at the event with this number', coerce: once('at') },
  'debug-port': {
    type: 'string',
    describe: `With --debug: the port on 127.0.0.1; ${PORT_DEFAULT} by default, 0 for any`,
    coerce: once('debug-port'),
  },
} as const;

export interface Debugging {
  readonly port: number;
  /** The index of an event. */
  readonly at: number | undefined;
}

/** Undefined without `--debug`. Throws UsageError. */
export function debuggingOf({ debug, at, 'debug-port': port }: InferredOptionTypes<typeof DEBUG_FLAGS>): Debugging | undefined {
  if (!debug && (at ?? port) !== undefined)
    throw new UsageError(`--${at === undefined ? 'debug-port' : 'at'} is for a debugger; add --debug`);
  if (!debug) return undefined;
  return {
    port: port === undefined ? PORT_DEFAULT : wholeNumber('debug-port', port, 0, PORT_MAX),
    at: at === undefined ? undefined : wholeNumber('at', at, 0, Number.MAX_SAFE_INTEGER),
  };
}

/** For `--logs`. Beside a JSON document they go to stderr. */
export function printLogs({ trace, output = [] }: CaseOutcome, isJson: boolean): void {
  // The trace of a scenario that keeps no logs lacks them.
  const isInTrace = output.length === 0 || trace.some(({ text }) => text !== undefined);
  const text = isInTrace ? logsText(trace) : `\n${outputLines(output).join('\n')}\n`;
  if (isJson) process.stderr.write(text);
  else printText(text);
}

/** Without `--logs`, on stderr. */
export function printOutput({ run, output = [], refusal }: CaseOutcome): void {
  const all = outputLines(output);
  const lines = run.verdict === 'pass' || refusal !== undefined ? all : lastLines(all, '--logs prints all');
  if (lines.length > 0) process.stderr.write(`${lines.join('\n')}\n`);
}
