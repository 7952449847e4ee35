/** The runs of a storm so far, their rate and an estimate of the rest. */
import { grouped } from '../../../reports/text.js';
import { ProgressLines, roughly } from '../../output/progress-lines.js';

/** @param before the runs that a resumed storm had at its start */
export function showProgress(
  total: number,
  before: number,
  now: () => readonly [runs: number, failed: number],
  isQuiet: boolean,
): ProgressLines {
  const begunMs = performance.now();
  const lines = new ProgressLines(isQuiet, { isSearch: true });
  lines.doing(() => {
    const [runs, failed] = now();
    const perMs = (runs - before) / Math.max(1, performance.now() - begunMs);
    const left = perMs > 0 && runs < total ? `, about ${roughly((total - runs) / perMs)} left` : '';
    return `${grouped(runs)} of ${grouped(total)} runs, ${(perMs * 1_000).toFixed(1)} per second, ${grouped(failed)} failed${left}`;
  });
  return lines;
}
