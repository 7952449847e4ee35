/** Takes a service to the runs of a periodic job. */
import { LONG_TIMER_MS } from '../../service/long-timers.js';
import { LEAD_MS } from '../../service/settling.js';
import { SHIFTS_MS_MAX, type TrialStage } from '../../service/stage.js';
import { sleep, until } from '../../service/waiting.js';
import { DAY_MS } from '../../sources.js';
import { isOnTheMinute, minuteOf, type Tick } from './job-trial.js';

/** Leaves time for a start that takes longer with another seed. */
export const SLACK_MS = SHIFTS_MS_MAX + 2_000;
/** A short timer is not moved by a skip. */
export const TICK_WAIT_MS = LONG_TIMER_MS + SLACK_MS;
/** The next run after a failure comes late enough for a lease to end. */
const RECOVERY_MS = 1_500_000;
const MONTH_MS = 31 * DAY_MS;

/** A skip to 06:00:12 may make cron leave out the run of 06:00, so it ends before that minute. An interval is overdue after the slack with every seed. */
export const landingFor = (dateMs: number): number => (isOnTheMinute(dateMs) ? minuteOf(dateMs) - LEAD_MS : dateMs + SLACK_MS);

/** @param dateMs of the run that has failed */
export function landingAfterFailure(dateMs: number, { periodMs = MONTH_MS }: Tick): number {
  const gapMs = periodMs * Math.ceil(RECOVERY_MS / periodMs);
  // An interval counts from a restart, or from the end of its last run.
  return isOnTheMinute(dateMs) ? landingFor(dateMs + gapMs) : Date.now() + gapMs + SLACK_MS;
}

/** Lets the long timers catch up after a skip, and waits for the job. */
export async function wake({ tap }: TrialStage, hasCome: () => boolean): Promise<void> {
  await sleep(tap.longTimers.catchUp(Date.now()));
  await until(hasCome, TICK_WAIT_MS);
}
