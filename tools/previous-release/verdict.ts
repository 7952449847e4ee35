/** Compares the results of a release's tests with the list of those that differ on purpose. */

/** A test of the previous release that fails today. */
export type Difference = {
  readonly file: string;
  /** With the names of its suites, as Vitest joins them. */
  readonly test: string;
  /** It would take minutes to fail. */
  readonly isSkipped?: boolean;
} & (
  | { /** The wrong result that the test expects. */ readonly corrected: string }
  | { /** What it expects that docs/reference/compatibility.md does not promise. */ readonly unpromised: string }
);

export interface TestResult {
  readonly file: string;
  /** Empty if the file has failed outside of its tests. */
  readonly test: string;
  /** Undefined if it was skipped. */
  readonly hasPassed: boolean | undefined;
  readonly message: string;
}

const nameOf = ({ file, test }: Difference | TestResult): string => `${file} > ${test}`;

/** For Vitest's `-t`. @param wanted a pattern that the names must match too */
export function namePattern(differences: readonly Difference[], wanted = ''): string {
  const skipped = differences.filter(({ isSkipped }) => isSkipped).map(({ test }) => test.replace(/[$()*+.?[\\\]^{|}]/g, '\\$&'));
  return `^${skipped.map((name) => `(?!${name}$)`).join('')}[^]*(?:${wanted})`;
}

/**
 * Empty if the release's tests differ exactly as listed.
 * @param isWhole whether all tests were to run, so that an entry without a result names no test
 */
export function problemsOf(results: readonly TestResult[], differences: readonly Difference[], isWhole: boolean): readonly string[] {
  if (!results.some(({ hasPassed }) => hasPassed === true)) return ['no test has passed, so nothing was checked'];
  const listed = differences.map(nameOf);
  const broken = results.filter((result) => result.hasPassed === false && !listed.includes(nameOf(result)));
  const isStale = (name: string): boolean => {
    const own = results.filter((result) => nameOf(result) === name);
    return own.length === 0 ? isWhole : own.every(({ hasPassed }) => hasPassed === true);
  };
  return [
    ...broken.map((result) => `broken: ${nameOf(result)}\n${result.message}`),
    ...listed.filter(isStale).map((name) => `listed as a difference, but does not fail: ${name}`),
  ];
}
