/** Tells the user of a failure and its command while the report is being made, if that takes seconds. */
import { earlyNotice } from '../../../reports/plain-log.js';
import type { Run } from '../../../src/core/run.js';
import { isOfSimulation } from '../../../src/core/scenario-mode.js';
import { printError } from '../../output/print.js';
import type { CaseOutcome } from '../../runs/run-case.js';
import { startBusyClock } from '../../runs/run-limit.js';
import { WORK_PER_SECOND } from '../../runs/work.js';

/** Explaining takes about ten runs. */
const SLOW_RUN_WORK = WORK_PER_SECOND / 5;
/** Work does not show a program that computes a lot. */
const SILENCE_MS_MAX = 5_000;
const CHECK_MS = 250;

/** On stderr, so that stdout has only the report. */
export function printEarlyNotice(run: Run, command: string): void {
  printError(earlyNotice(run, command));
}

/** Call it before the first rerun, and its result after the last. */
export function noticeIfSlow({ run, completed, work = 0 }: CaseOutcome, command: string): () => void {
  if (run.verdict === 'pass' || !completed || !isOfSimulation(run.case)) return () => {};
  if (work >= SLOW_RUN_WORK) {
    printEarlyNotice(run, command);
    return () => {};
  }
  const msLeft = startBusyClock(SILENCE_MS_MAX);
  const timer = setInterval(() => {
    if (msLeft() > 0) return;
    clearInterval(timer);
    printEarlyNotice(run, command);
  }, CHECK_MS).unref();
  return () => clearInterval(timer);
}
