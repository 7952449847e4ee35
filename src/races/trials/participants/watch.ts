/**
 * Watches a service for periodic jobs, over a month. It stops only at the dates at which one is likely: those of the service's long timers, and
 * round times for schedulers that poll the clock.
 */
import { epochMs } from '../../judge/epoch.js';
import type { Message, Observation } from '../../observation.js';
import { LONG_TIMER_MS } from '../../service/long-timers.js';
import { LEAD_MS } from '../../service/settling.js';
import type { TrialStage } from '../../service/stage.js';
import { sleep } from '../../service/waiting.js';
import { DAY_MS } from '../../sources.js';

const MINUTE_MS = 60_000;
const HOUR_MS = 3_600_000;
/** Covers the first of the next month. */
export const HORIZON_DAYS = 32;
/** Messages with less time between them belong to one run of a job. */
const PAUSE_MS = 150;
/** Polling takes CPU time. After so many messages, the full hours are left out. */
const MESSAGES_MAX = 600;
/** Two stops at timers of one length show the period. */
const STOPS_PER_LENGTH = 2;
const TIMER_STOPS_MAX = 24;

/** The round dates after the beginning of a run. */
function stopsAfter(beginMs: number): { readonly main: readonly number[]; readonly hours: readonly number[] } {
  const hourMs = Math.ceil(beginMs / HOUR_MS) * HOUR_MS;
  const day = new Date(beginMs - (beginMs % DAY_MS));
  return {
    main: [
      ...[5, 20, 60].map((minutes) => hourMs + minutes * MINUTE_MS),
      ...[1, 8].map((days) => day.getTime() + days * DAY_MS),
      Date.UTC(day.getUTCFullYear(), day.getUTCMonth() + 1),
    ],
    hours: Array.from({ length: 22 }, (_, at) => hourMs + (at + 2) * HOUR_MS),
  };
}

export interface Watched extends Observation {
  /** The steps of each run of a job, with `atMs` in `Date.now()`. */
  readonly ticks: readonly (readonly Message[])[];
  readonly begunMs: number;
  readonly hasSkippedHours: boolean;
}

function ticksOf(seen: readonly Message[]): Watched['ticks'] {
  const ticks: Message[][] = [];
  for (const [at, message] of seen.entries()) {
    if (message.atMs - (seen[at - 1]?.atMs ?? Number.NEGATIVE_INFINITY) > PAUSE_MS) ticks.push([]);
    ticks.at(-1)?.push(message);
  }
  return ticks;
}

export async function watch({ tap, service }: TrialStage): Promise<Watched> {
  const previous = await service.state([]);
  const begunMs = Date.now();
  const sinceMs = tap.nowMs();
  const seen: { readonly message: Message; readonly atMs: number }[] = [];
  let skippedMs = 0;
  tap.habits = { ...tap.habits, background: [], occasional: [] };
  tap.onStep = (message) => void seen.push({ message, atMs: begunMs + skippedMs + tap.nowMs() - sinceMs });

  const timerStops: number[] = [];
  const lengthOf = ({ lengthMs }: { readonly lengthMs: number }): number => Math.round(lengthMs / MINUTE_MS);
  const isNew = (length: number): boolean =>
    timerStops.length < TIMER_STOPS_MAX && timerStops.filter((one) => one === length).length < STOPS_PER_LENGTH;
  const { main, hours } = stopsAfter(epochMs());
  let hasSkippedHours = false;
  for (;;) {
    const nowMs = Date.now();
    const isOverBudget = seen.length >= MESSAGES_MAX;
    hasSkippedHours ||= isOverBudget && nowMs < (hours.at(-1) ?? 0);
    const round = [...main, ...(isOverBudget ? [] : hours)].filter((ms) => ms > nowMs);
    const timer = tap.longTimers.due.find((one) => one.dateMs > nowMs && isNew(lengthOf(one)));
    const dateMs = Math.min(...round, timer?.dateMs ?? Number.POSITIVE_INFINITY);
    if (dateMs > epochMs() + HORIZON_DAYS * DAY_MS) break;
    if (dateMs === timer?.dateMs) timerStops.push(lengthOf(timer));

    service.hosts.skipTo(dateMs - LEAD_MS);
    skippedMs += Date.now() - nowMs;
    const sentBefore = seen.length;
    const overdueMs = tap.longTimers.catchUp(Date.now());
    await sleep(Math.max(overdueMs, dateMs - Date.now()) + LEAD_MS);
    // A skip does not move a timer of 30 s, so that needs its whole time. A scheduler that polls every second has come already.
    const isPolling = seen.length - sentBefore > MESSAGES_MAX / main.length;
    if (round.includes(dateMs) && !isPolling) await sleep(LONG_TIMER_MS - LEAD_MS);
  }
  const ticks = ticksOf(seen.map(({ message, atMs }) => ({ ...message, atMs })));
  return { results: [], previous, state: await service.state([]), ticks, begunMs, hasSkippedHours };
}
