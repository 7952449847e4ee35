/** Flags that several commands have, and functions that read flags. */
import { availableParallelism } from 'node:os';
import { UsageError } from '../../src/core/usage-error.js';
import { IDENTITY } from '../../src/core/failure-identity.js';

/** Rejects a repeated flag. yargs would collect its values in a list, and using only one of them would hide a mistake. */
export function once(flag: string): (value: string | readonly string[] | undefined) => string | undefined {
  return (value) => {
    if (value === undefined || typeof value === 'string') {
      if (value === '') throw new UsageError(`--${flag} is empty; give it a value or leave it out`);
      return value;
    }
    const withoutPasswords = value
      .join('\n')
      .replace(/:\/\/.*@/g, '://***@')
      .replaceAll('\n', ', ');
    throw new UsageError(`--${flag} is given ${value.length} times (${withoutPasswords}); give it once`);
  };
}

/** Throws UsageError when the text is not an integer within these bounds. */
export function wholeNumber(flag: string, text: string, min: number, max: number): number {
  const value = /^\d+$/.test(text.trim()) ? Number(text) : Number.NaN;
  if (!(value >= min && value <= max)) throw new UsageError(`--${flag} '${text}' is not valid; give an integer from ${min} to ${max}`);
  return value;
}

const WORKERS_MAX = 256;

export const WORKERS_FLAG = {
  type: 'string',
  describe: 'Worker threads; one for each core by default',
  coerce: once('workers'),
} as const;

/** The number of threads. Throws UsageError when it is not valid. */
export const workersOf = (text: string | undefined): number =>
  text === undefined ? availableParallelism() : wholeNumber('workers', text, 1, WORKERS_MAX);

const RUNS_MAX = 100_000_000;

export const RUNS_FLAG = {
  type: 'string',
  describe: "Instead of --seeds: total runs, divided among the scenarios (Kelpie's by weight)",
  coerce: once('runs'),
} as const;

/** The value of `--runs`. Throws UsageError when it is not valid, or one of these other flags is given too. */
export function runsAsked(text: string, scenarios: number, excluded: Readonly<Record<string, unknown>>): number {
  const other = Object.keys(excluded).find((flag) => excluded[flag] !== undefined);
  if (other !== undefined)
    throw new UsageError(
      `--runs gives each scenario its own number of seeds, and --${other} needs the same for all; leave one of the two out`,
    );
  return wholeNumber('runs', text, scenarios, RUNS_MAX);
}

export const PROFILE_FLAG = {
  type: 'string',
  describe:
    "Mix of faults: none, calm (a few), swarm (different for each seed), all, beyond-budget (more than the system must survive); the scenario's by default",
  coerce: once('profile'),
} as const;

export const JSON_FLAG = { type: 'boolean', default: false, describe: 'Print only one JSON document on stdout' } as const;

export const HTML_FLAG = {
  type: 'string',
  describe: 'Write a self-contained page that explains the result to this file',
  coerce: once('html'),
} as const;

/** Says where a page is, behind a report that people read. */
export const pageText = (path: string): string => `\nWhat happened, as a page for a browser:\n  ${path}\n`;

export const WHEN_FLAG = {
  type: 'boolean',
  default: false,
  describe: 'Find out when a failure became inevitable: repeat it with new randomness from many moments on (up to 2 minutes)',
} as const;

export const VERBOSE_FLAG = {
  type: 'boolean',
  default: false,
  describe: 'Also print the case, the statistics, and more events of a failure',
} as const;

export const STORM_VERBOSE_FLAG = { ...VERBOSE_FLAG, describe: 'Also print spec coverage, and what no run exercised' } as const;

export const COLOUR_FLAG = {
  type: 'boolean',
  default: true,
  describe: 'Use colors on a terminal; --no-color or NO_COLOR turns them off',
} as const;

/** How `replay` and `shrink` report a failure. */
export const FAILURE_REPORT_FLAGS = {
  html: HTML_FLAG,
  when: WHEN_FLAG,
  verbose: VERBOSE_FLAG,
  json: JSON_FLAG,
  color: COLOUR_FLAG,
} as const;

/** Throws UsageError, which lists the allowed words, for any other one. */
export function oneOf<T extends string>(flag: string, words: readonly T[], value: string): T {
  const word = words.find((one) => one === value);
  if (word === undefined) throw new UsageError(`--${flag} '${value}' is not valid; choose one of ${words.join(', ')}`);
  return word;
}

/** Whether to use colours: only on a terminal, and not with `--no-color` or `NO_COLOR` (https://no-color.org). */
export function wantsColour(flag: boolean, stream: { readonly isTTY?: boolean }, environment: NodeJS.ProcessEnv): boolean {
  return flag && stream.isTTY === true && (environment['NO_COLOR'] ?? '') === '';
}

/** The value of `--shard`. Throws UsageError. */
export function shardOf(text: string): { readonly index: number; readonly of: number } {
  const [, index = 0, of = 0] = (/^(\d{1,6})\/(\d{1,6})$/.exec(text) ?? []).map(Number);
  if (index < 1 || index > of) throw new UsageError(`--shard '${text}' is none; write i/n with i from 1 to n, such as 2/4`);
  return { index, of };
}

export const PAST_FLAG = {
  type: 'string',
  describe: 'Go on past these accepted failures; a storm prints the flag for a failure that follows them',
  coerce(given: string | readonly string[]): readonly string[] {
    const identities = String(given).split(',');
    if (identities.every((one) => IDENTITY.test(one))) return identities;
    throw new UsageError(
      `--past takes identities such as 0a1b2c3d, not '${String(given)}'; copy the command from the summary of the storm`,
    );
  },
} as const;

/** Whether a report has the parts that are slow to make: the state of a spec, and the lines of Kelpie's own code. */
export const showsDetails = (args: { readonly verbose: boolean; readonly json: boolean; readonly html?: string | undefined }): boolean =>
  args.verbose || args.json || args.html !== undefined;
