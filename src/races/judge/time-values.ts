/** Recognizes times in values: ISO and HTTP dates, and milliseconds or seconds since 1970. */
import type { JsonValue } from '../../simulation-api/sim.js';
import type { Span } from '../facts.js';
import { DAY_MS, daysAhead } from '../sources.js';
import { epochMs } from './epoch.js';

const TIME = /\d{4}-\d\d-\d\d[T ]\d\d:\d\d(?::\d\d[\d.]*)?(?:Z|[+-]\d\d:?\d*)?|\w{3}, \d\d \w{3} \d{4} \d\d:\d\d:\d\d GMT/g;
const EPOCH_DISTANCE_MS_MAX = 3 * 365 * DAY_MS;
export const SECOND_MS = 1_000;
const SLOT_MS = 300_000;
const HOUR_MS = 3_600_000;

export interface Time {
  readonly path: string;
  readonly ms: number;
  readonly span: Span;
}

function parsed(time: string): number {
  const hasZone = /(?:Z|GMT|:\d\d[\d.]*[+-]\d\d:?\d*)$/.test(time);
  return Date.parse(time.replace(/^(.{10})T/, '$1 ') + (hasZone ? '' : 'Z'));
}

/** In milliseconds, if the value is a number or a string that counts these units since 1970. */
function counted(value: JsonValue, unitMs: number): number | undefined {
  if (typeof value === 'object' || !/^\d{10,13}(?:\.\d+)?$/.test(String(value))) return undefined;
  const ms = Number(value) * unitMs;
  return Math.abs(ms - epochMs()) < EPOCH_DISTANCE_MS_MAX ? ms : undefined;
}

/** Amounts of money can be as large, so only an experiment shows that such a number is a time. */
export const secondsAsMs = (value: JsonValue): number | undefined => counted(value, SECOND_MS);

/**
 * The day before the run, on which the schema was made, counts as the day of the run. A round time of a later day is an appointment and stays,
 * except in the hour after the time of day of the epoch: all runs take place in that hour, so a deadline that is rounded to minutes ends there.
 */
function dayAt(ms: number): string {
  const days = daysAhead(ms - epochMs());
  if (days > 0 && ms % SLOT_MS === 0 && (ms - epochMs()) % DAY_MS > HOUR_MS) return `${new Date(ms).toISOString().slice(0, 16)}Z`;
  return Number.isNaN(days) || days === 0 || days === -1 ? '<time>' : `<time ${days > 0 ? '+' : ''}${days} d>`;
}

/** A leaf as JSON, with the day in place of each time. */
export function withDays(value: JsonValue, onTime?: (ms: number) => void): string {
  const dayOf = (ms: number): string => {
    if (!Number.isNaN(ms)) onTime?.(ms);
    return dayAt(ms);
  };
  const ms = counted(value, 1);
  return ms === undefined ? JSON.stringify(value).replace(TIME, (time) => dayOf(parsed(time))) : dayOf(ms);
}

/** The times in a leaf, in milliseconds since 1970. */
export function timesIn(value: JsonValue): readonly number[] {
  const times: number[] = [];
  withDays(value, (ms) => times.push(ms));
  return times;
}

/** All runs begin in the first seconds of one day, so the time of day shows the offset too. */
export const shownTime = ({ ms }: Time): string => `${new Date(ms).toISOString().slice(0, 19)}Z`;
