/**
 * What `run`, `replay` and `shrink` print before their report is complete. The violation of a short run is the beginning of the report itself. That
 * of a long run and its story go to stderr, and the whole report follows. So stdout is the same on every machine.
 */
import type { Explanation } from '../../reports/explanation.js';
import { clockTime, counted } from '../../reports/text.js';
import type { Run } from '../../src/core/run.js';
import { printError, printText } from '../output/print.js';
import { ProgressLines, showsProgress } from '../output/progress-lines.js';
import type { Position } from '../runs/progress.js';
import type { CaseOutcome } from '../runs/run-case.js';
import { WORK_PER_SECOND } from '../runs/work.js';
import { earlyNotice, plainLog } from '../../reports/plain-log.js';
import { explain } from '../../reports/explain.js';

/** Explaining takes about ten runs. */
const LONG_RUN_WORK = WORK_PER_SECOND / 5;

const INTERRUPTED = 'The reruns that explain the failure were interrupted.';

export class EarlyReport {
  readonly #isQuiet: boolean;
  readonly #progress: ProgressLines;
  /** What stdout has of the report. */
  #printed = '';
  #hasViolation = false;
  #isLong = false;
  #hasStory = false;
  /** A run whose story waits until the reruns turn out to be slow. */
  #recorded: CaseOutcome | undefined;
  #runs = 0;

  /** @param isQuiet for JSON, and under a debugger */
  constructor(isQuiet: boolean) {
    this.#isQuiet = isQuiet;
    this.#progress = new ProgressLines(isQuiet);
  }

  /** For `RunCaseOptions.onStart`. */
  readonly onStart = (position: () => Position): void =>
    this.#progress.doing(() => {
      const { events, simMicros } = position();
      return events === 0 ? 'loading the program' : `running: ${counted(events, 'event')}, ${clockTime(simMicros)} s simulated`;
    });

  /** For `CasePoolOptions.onRun`. */
  readonly onRun = (): void => void this.#runs++;

  /** @param work such as `explaining the failure` */
  doing(work: string): void {
    this.#runs = 0;
    this.#progress.doing(() => {
      this.#printStory();
      return this.#runs === 0 ? work : `${work}: ${counted(this.#runs, 'run')} so far`;
    });
  }

  /** A result that is known before the report. */
  say(message: string): void {
    this.#progress.end();
    if (!this.#isQuiet && showsProgress()) printError(message);
  }

  /**
   * Prints the first failure that it gets.
   * @param headOf the beginning of the report. Undefined if the report will be about another run.
   */
  violation({ run, completed, work = 0 }: CaseOutcome, command: string, headOf?: (run: Run) => string): void {
    if (run.verdict === 'pass' || this.#isQuiet || this.#hasViolation) return;
    this.#progress.end();
    this.#hasViolation = true;
    this.#isLong = headOf === undefined || (showsProgress() && completed && work >= LONG_RUN_WORK);
    if (headOf === undefined || this.#isLong) return printError(earlyNotice(run, command));
    this.#printed = headOf(run);
    printText(this.#printed);
  }

  /** Call it with the same failure, once that is recorded. */
  story(recorded: CaseOutcome): void {
    if (!this.#hasViolation || recorded.trace.length === 0) return;
    this.#recorded = recorded;
    if (this.#isLong && showsProgress()) this.#printStory();
  }

  /** Ends the lines of progress, and returns the part of the report that stdout lacks. */
  restOf(report: string): string {
    this.end();
    return report.startsWith(this.#printed) ? report.slice(this.#printed.length) : report;
  }

  end(): void {
    this.#progress.end();
  }

  #printStory(): void {
    if (this.#recorded === undefined || this.#hasStory) return;
    this.#hasStory = true;
    printError(['the story before any rerun:', ...plainLog(this.#recorded.run, this.#recorded.trace).slice(1), ''].join('\n'));
  }
}

/** Undefined after Ctrl-C, so that the command can report what it knows. */
export async function unlessInterrupted<T>(work: Promise<T>, signal: AbortSignal): Promise<T | undefined> {
  try {
    return await work;
  } catch (error) {
    if (signal.aborted) return undefined;
    throw error;
  }
}

export const interruptedExplanation = ({ run, trace }: CaseOutcome): Explanation => ({ ...explain(run, trace), outOfBudget: INTERRUPTED });
