/** Judges the results of a release's tests. */

export interface TestResult {
  readonly file: string;
  /** Empty if the file has failed outside of its tests. */
  readonly test: string;
  /** Undefined if it was skipped. */
  readonly hasPassed: boolean | undefined;
  readonly message: string;
}

export function problemsOf(results: readonly TestResult[]): readonly string[] {
  const broken = results
    .filter(({ hasPassed }) => hasPassed === false)
    .map(({ file, test, message }) => `broken: ${file} > ${test}\n${message}`);
  return results.some(({ hasPassed }) => hasPassed === true) ? broken : [...broken, 'no test has passed, so nothing was checked'];
}
