/**
 * What differs from the previous release on purpose. A difference is an edit of the one expectation that it concerns, so the rest of that
 * test still has to pass. For a new line in the output of many tests, edit the fixture through which they read it.
 */
import { UsageError } from '../../src/core/usage-error.js';

export type Difference = {
  /** A test, fixture or page of the release. */
  readonly file: string;
  /** It must be in the file exactly once. */
  readonly released: string;
  readonly today: string;
} & (
  | { /** The wrong result that the test expects. */ readonly corrected: string }
  | { /** What it expects that docs/reference/compatibility.md does not promise. */ readonly unpromised: string }
);

/** Throws UsageError unless the difference names one place. */
export function withDifference(source: string, { file, released, today }: Difference): string {
  const parts = source.split(released);
  if (parts.length === 2) return parts.join(today);
  throw new UsageError(`${file} of the release has ${JSON.stringify(released)} ${parts.length - 1} times; name one place in release.ts`);
}
