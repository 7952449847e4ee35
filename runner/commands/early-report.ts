/**
 * What `run`, `replay` and `shrink` print before their report is complete. It is the beginning of the report itself: the violation, and the story of
 * a long run. Work decides what is long, so stdout is the same on every machine.
 */
import type { Explanation } from '../../reports/explanation.js';
import type { RunReporter } from '../../reports/reporter.js';
import type { Story } from '../../reports/story/story.js';
import { clockTime, counted } from '../../reports/text.js';
import { printError, printText } from '../output/print.js';
import { ProgressLines, showsProgress } from '../output/progress-lines.js';
import type { Position } from '../runs/progress.js';
import type { CaseOutcome } from '../runs/run-case.js';
import { WORK_PER_SECOND } from '../runs/work.js';
import { earlyNotice } from '../../reports/plain-log.js';
import { explain } from '../../reports/explain.js';

/** Explaining takes about ten runs. A story that knows their results is better, and worth a few seconds. */
const LONG_RUN_WORK = WORK_PER_SECOND;

const INTERRUPTED = 'The reruns that explain the failure were interrupted.';

export class EarlyReport {
  readonly #isQuiet: boolean;
  readonly #progress: ProgressLines;
  /** What stdout has of the report. */
  #printed = '';
  #hasViolation = false;
  /** Only of a long run: what the report has before its head, and who makes it. */
  #long: { readonly opening: string; readonly reporter: RunReporter } | undefined;
  #story: Story | undefined;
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
    this.#progress.doing(() => (this.#runs === 0 ? work : `${work}: ${counted(this.#runs, 'run')} so far`));
  }

  /** A result that is known before the report. */
  say(message: string): void {
    this.#progress.end();
    if (!this.#isQuiet && showsProgress()) printError(message);
  }

  /**
   * Prints the first failure that it gets.
   * @param reporter undefined if the report will be about another run.
   * @param opening what the report has before the violation.
   */
  violation({ run, completed, work = 0 }: CaseOutcome, command: string, reporter?: RunReporter, opening = ''): void {
    if (run.verdict === 'pass' || this.#isQuiet || this.#hasViolation) return;
    this.#progress.end();
    this.#hasViolation = true;
    if (reporter === undefined) return printError(earlyNotice(run, command));
    this.#continueWith(`${opening}${reporter.head?.(run) ?? ''}`);
    if (!showsProgress() || !completed || work < LONG_RUN_WORK) return;
    this.#long = { opening, reporter };
    printError(`the report follows. Run it again: ${command}`);
  }

  /** Call it with the same failure, once that is recorded. */
  story({ run, trace }: CaseOutcome): void {
    if (this.#long === undefined || this.#story !== undefined) return;
    const { opening, reporter } = this.#long;
    this.#story = explain(run, trace).story;
    if (this.#story !== undefined) this.#continueWith(`${opening}${reporter.upToStory?.(run, trace, this.#story) ?? ''}`);
  }

  /** For `RunReportInput.earlyStory`. */
  get printedStory(): Story | undefined {
    return this.#story;
  }

  /** Ends the lines of progress, and returns the part of the report that stdout lacks. */
  restOf(report: string): string {
    this.end();
    return report.startsWith(this.#printed) ? report.slice(this.#printed.length) : report;
  }

  end(): void {
    this.#progress.end();
  }

  #continueWith(beginning: string): void {
    printText(this.restOf(beginning));
    this.#printed = beginning;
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
