/** The phase, the runs and an estimate of the rest. */
import { counted } from '../../reports/text.js';
import { ProgressLines, roughly } from '../output/progress-lines.js';
import type { Runs } from './running/runs.js';
import type { Explorer, SearchProgress } from './search/explorer.js';

/** An estimate from fewer would mostly show the first confirmation. */
const DONE_MIN = 10;

/** What a phase counts, if its total is known, and what its estimate covers. */
const UNITS: Partial<Record<SearchProgress['phase'], string>> = { 'first round': 'route', racing: 'trial' };
const ESTIMATES: Partial<Record<SearchProgress['phase'], string>> = {
  'studying the requests': ' of the study',
  'first round': ' of the round',
};

function progressText({ phase, done, total }: SearchProgress, runs: number, inPhaseMs: number, inAllMs: number): string {
  const unit = UNITS[phase];
  const share = unit === undefined ? [] : [`${done} of ${counted(total, unit)}`];
  const ofWhat = ESTIMATES[phase] ?? '';
  const left =
    done >= DONE_MIN && done < total && inPhaseMs > 0 ? [`about ${roughly((inPhaseMs * (total - done)) / done)}${ofWhat} left`] : [];
  return `${phase}: ${[...share, `${counted(runs, 'run')} in ${roughly(inAllMs)}`, ...left].join(', ')}`;
}

export function showProgress(explorer: Explorer, runs: Runs, isQuiet: boolean): ProgressLines {
  const begunMs = performance.now();
  const phases = new Map<string, number>();
  const lines = new ProgressLines(isQuiet, { isSearch: true, phase: () => explorer.progress.phase });
  lines.doing(() => {
    const { progress } = explorer;
    const nowMs = performance.now();
    const phaseBegunMs = phases.get(progress.phase) ?? nowMs;
    phases.set(progress.phase, phaseBegunMs);
    return progressText(progress, runs.counts.cold + runs.counts.warm, nowMs - phaseBegunMs, nowMs - begunMs);
  });
  return lines;
}
