/** Reads the errors of assertion libraries. They agree on the fields `actual` and `expected`, which Mocha introduced. */
import { AssertionError } from 'node:assert';
import { stripVTControlCharacters } from 'node:util';
import type { FailedAssertion } from '../../core/run.js';
import { withoutSecrets } from '../../core/secrets/known-secrets.js';
import { unguarded } from '../../sim/guard/gate.js';
import { frozenValue } from './frozen-value.js';

/** The fields from which Vitest and Mocha print their diff. */
interface Comparison {
  readonly actual?: unknown;
  readonly expected?: unknown;
  readonly showDiff?: boolean;
  readonly diffOptions?: unknown;
  /** Vitest has made it already for a soft assertion. */
  readonly diff?: string;
}

interface LibraryError extends Error, Comparison {
  /** Of `node:assert`. */
  readonly generatedMessage?: boolean;
  readonly operator?: string;
  /** Of Jest, whose message has the diff. */
  readonly matcherResult?: unknown;
}

/** What a test runner needs to print an assertion as its own. */
export interface ForRunner {
  readonly comparison: Comparison;
  /** The details without the diff that the runner makes. */
  readonly details: readonly string[];
}

const DETAILS_MAX = 100;

const described = new WeakMap<Error, FailedAssertion>();
/** By the details of an assertion, which its copies share. */
const forRunners = new WeakMap<FailedAssertion['details'], ForRunner>();

const isLibraryError = (error: unknown): error is LibraryError =>
  error instanceof Error && (error.name === 'AssertionError' || 'matcherResult' in error || ('actual' in error && 'expected' in error));

const linesOf = (text: string): readonly string[] => stripVTControlCharacters(text).trimEnd().split('\n');

function comparisonIn({ actual, expected, showDiff, diffOptions, diff, operator, generatedMessage }: LibraryError): Comparison | undefined {
  // In `node:assert`, `diff` is an option.
  if (typeof diff === 'string' && generatedMessage === undefined) return { diff: withoutSecrets(diff) };
  // `assert.ok` compares with true.
  const hasValues = showDiff ?? (actual !== undefined && expected !== undefined && !(operator === '==' && expected === true));
  return hasValues ? { actual: frozenValue(actual), expected: frozenValue(expected), showDiff: true, diffOptions } : undefined;
}

function diffLines({ actual, expected, diff }: Comparison): readonly string[] {
  return diff === undefined
    ? linesOf(new AssertionError({ actual, expected, operator: 'deepStrictEqual' }).message).slice(1)
    : linesOf(diff);
}

function describe(error: LibraryError): FailedAssertion {
  const [summary = '', ...rest] = linesOf(error.message);
  let comparison: Comparison | undefined;
  let diff: readonly string[] = [];
  try {
    comparison = comparisonIn(error);
    const hasDiff = error.generatedMessage === true || (error.generatedMessage === false && rest.length > 0);
    if (comparison !== undefined && !hasDiff) diff = diffLines(comparison);
  } catch {
    // A proxy or a getter among the values must not hide the failure.
  }
  const all = [...rest, ...diff];
  const details = all.length > DETAILS_MAX ? [...all.slice(0, DETAILS_MAX), `... and ${all.length - DETAILS_MAX} more lines`] : all;
  if (comparison !== undefined) forRunners.set(details, { comparison, details: rest.slice(0, DETAILS_MAX) });
  return { summary, details };
}

/** The first call for an error reads its values. */
export function assertionOf(error: unknown): FailedAssertion | undefined {
  if (!isLibraryError(error)) return undefined;
  const assertion = described.get(error) ?? unguarded(() => describe(error));
  described.set(error, assertion);
  return assertion;
}

/** Whether `assertionOf` has got it: then it has reached the simulator, which judges it. */
export const isDescribed = (error: Error): boolean => described.has(error);

/** Undefined for an assertion without values, and for one of another thread. */
export const forRunner = ({ details }: FailedAssertion): ForRunner | undefined => forRunners.get(details);
