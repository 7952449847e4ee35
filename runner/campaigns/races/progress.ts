/** Shows the phase, the runs and an estimate of the rest on stderr: in one line of a terminal, or as lines of a log. */
import { counted } from '../../../reports/text.js';
import { ownStream } from '../../output/program-output.js';
import type { Runs } from './running/runs.js';
import type { Explorer, SearchProgress } from './search/explorer.js';

const EVERY_MS = { terminal: 250, log: 10_000 };
/** An estimate from fewer would mostly show the first confirmation. */
const DONE_MIN = 10;
const CLEAR_LINE = '\r\u001B[K';

const roughly = (ms: number): string => (ms < 100_000 ? `${Math.ceil(ms / 1_000)} s` : `${Math.round(ms / 60_000)} min`);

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

export interface RacesProgress {
  /** Call it before other output. */
  clear(): void;
  end(): void;
}

/** @param isQuiet leaves out the lines of a log */
export function showProgress(explorer: Explorer, runs: Runs, stream: NodeJS.WriteStream, isQuiet: boolean): RacesProgress {
  const begunMs = performance.now();
  const phases = new Map<string, number>();
  let loggedMs = Number.NEGATIVE_INFINITY;
  const clear = (): void => void (stream.isTTY && ownStream(stream).write(CLEAR_LINE));
  const show = (): void => {
    const { progress } = explorer;
    const nowMs = performance.now();
    const phaseBegunMs = phases.get(progress.phase) ?? nowMs;
    const isDue = !phases.has(progress.phase) || nowMs - loggedMs >= EVERY_MS.log;
    phases.set(progress.phase, phaseBegunMs);

    const text = progressText(progress, runs.counts.cold + runs.counts.warm, nowMs - phaseBegunMs, nowMs - begunMs);
    if (stream.isTTY) ownStream(stream).write(CLEAR_LINE + text.slice(0, (stream.columns || text.length + 1) - 1));
    else if (isDue && !isQuiet) stream.write(`${text}\n`);
    if (isDue) loggedMs = nowMs;
  };
  show();
  const timer = setInterval(show, EVERY_MS.terminal);
  return {
    clear,
    end() {
      clearInterval(timer);
      clear();
    },
  };
}
