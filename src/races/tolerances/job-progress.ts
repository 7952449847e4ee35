/**
 * A service may note that work was interrupted: one more attempt, the time of the next one, and the error.
 *
 * Needed by: a worker that raises `jobs.attempts` before it sends a mail, and marks the job as done afterwards.
 * Must not hide: a credit that the repeated job has added twice.
 */
import { joined } from '../access.js';
import { type Change, changesBetween, growthOf } from '../judge/changes.js';
import type { Leniency, SerialRuns } from '../judge/comparing.js';
import { isWithin } from '../judge/paths.js';
import type { Allowance } from '../judge/rules.js';
import { isAccepted } from '../judge/statuses.js';
import type { Result } from '../observation.js';
import { isKept, isRead } from '../sources.js';
import type { Tolerance } from './tolerance.js';

/** The sources that a request writes both before and after other work, as a claim and its completion. */
function bracketsIn({ messages }: Result): readonly string[] {
  const writes = messages.filter(({ isWrite }) => isWrite);
  return [...joined(writes).writes].filter((source) => {
    const first = writes.findIndex((message) => message.writes.has(source));
    const last = writes.findLastIndex((message) => message.writes.has(source));
    return writes.slice(first, last).some((message) => !message.writes.has(source));
  });
}

/** An undisturbed run counts one attempt, or no failure. */
const countsOneMore = (change: Change): boolean => growthOf(change) === 1 && change.before.every(({ value }) => Number(value) <= 1);

/** Whether no serial run has a value at this path, or in a list there. */
function isEmptyIn(serials: SerialRuns, path: string): boolean {
  const leaves = [...serials.valuesByPath()].flatMap(([own, some]) => (isWithin(own, path) ? some : []));
  return leaves.every(({ value }) => value === null || value === '');
}

/** The cells in which a state differs from a serial one only by such notes. */
function progressNotes({ first, state, done }: NonNullable<Leniency['interruption']>, serials: SerialRuns): readonly Allowance[] {
  const { comparer } = serials;
  const [serial] = serials.outcomesOf(done);
  if (serial === undefined || done.length === 0) return [];
  // After its response, the work of a request is a job.
  const polled = first.results.some(isAccepted) ? (comparer.rules.polled ?? []) : [];
  const tracking = [...polled, ...serial.results.flatMap(bracketsIn)];

  const cells = changesBetween(serial.state, state, comparer).filter(({ source, path }) => isKept(source) && path !== source);
  // Without other work, the count is the work.
  const work = comparer.differing(serials.outcomesOf([])[0]?.state ?? [], serial.state).filter((source) => !isRead(source));
  const counts = cells.filter((change) => tracking.includes(change.source) && work.length > 1 && countsOneMore(change));
  const notes = cells.filter(({ path, after }) => after.every(({ value }) => typeof value === 'string') && isEmptyIn(serials, path));
  const jobs = comparer.minus(state, serial.state).filter(([source]) => tracking.includes(source));
  const times = jobs.flatMap((job) => comparer.formsOf(job).times).filter(({ path }) => !cells.some((cell) => cell.path === path));

  const excused = (some: readonly { readonly path: string }[], why: string): readonly Allowance[] =>
    some.map(({ path }) => ({ path, why, coversReads: true }));
  return [
    ...excused(counts, 'it counts one more attempt of the interrupted work'),
    ...excused(notes, 'only interrupted work fills it in'),
    ...excused(counts.length + notes.length > 0 ? times : [], 'it is the time of an attempt'),
  ];
}

export const jobProgress: Tolerance = {
  id: 'job-progress',
  allows: (_state, { interruption }, serials) => (interruption === undefined ? [] : progressNotes(interruption, serials)),
};
