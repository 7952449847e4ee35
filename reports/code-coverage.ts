/** What a storm with --coverage says about the user's code. */
import { counted } from './text.js';

export interface CodeCoverage {
  /** The lcov file. */
  readonly file: string;
  readonly lines: number;
  readonly linesReached: number;
  readonly catches: number;
  /** Each as `path:line`. */
  readonly catchesNeverReached: readonly string[];
}

const SHOWN_MAX = 10;

export function codeCoverageText({ file, lines, linesReached, catches, catchesNeverReached: missed }: CodeCoverage): string {
  const more = missed.length > SHOWN_MAX ? [`  and ${missed.length - SHOWN_MAX} more; --json lists all`] : [];
  return [
    '',
    `Code coverage: ${linesReached} of ${counted(lines, 'line')} and ${catches - missed.length} of ${counted(catches, 'catch block')}, in ${file}`,
    ...missed.slice(0, SHOWN_MAX).map((place) => `  no seed reached the catch block at ${place}`),
    ...more,
    '',
  ].join('\n');
}
