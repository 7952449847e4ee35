/**
 * What a service keeps sending without any request is not compared, since its number depends on how long a trial takes. Only what has the
 * fields of those polls is one, with the same words where theirs repeat.
 *
 * Needed by: a service that sends `{ type: 'alive', at: 17 }` to `POST /events` every second.
 * Must not hide: a second `{ type: 'shipped', at: 17 }` to the same route.
 */
import { isObject } from '../../core/values.js';
import type { JsonValue } from '../../simulation-api/sim.js';
import type { Fact } from '../facts.js';
import type { Polls } from '../habits.js';
import { groupedBy, isList, pathOfField, unique } from '../judge/paths.js';
import { patternOf } from '../sources.js';
import type { Tolerance } from './tolerance.js';

/** Down to `body.type`. Deeper fields, such as those of metrics, change with the work of the service. */
const FIELD_DEPTH = 2;
/** A second instance may send its name. */
const OF_SECOND_INSTANCE = /-(?:2|second)\b/g;

/** Strings without their ids. All other values are alike. */
const wordsOf = (value: JsonValue): string => (typeof value === 'string' ? patternOf(value.replace(OF_SECOND_INSTANCE, '')) : '');

function fieldsOf(value: JsonValue, path = '', depth = FIELD_DEPTH): readonly (readonly [path: string, words: string])[] {
  if (depth === 0 || isList(value) || !isObject(value)) return [[path, wordsOf(value)]];
  return Object.entries(value).flatMap(([key, field]) => fieldsOf(field, pathOfField(path, key), depth - 1));
}

/** @param sent what has come without any request */
export function pollsIn(sent: readonly Fact[]): Polls {
  const repeated = (all: readonly string[]): readonly string[] | null =>
    [...groupedBy(all, (words) => words).values()].every((same) => same.length > 1) ? unique(all) : null;
  return [...groupedBy(sent, ([source]) => source)].map(([source, facts]) => {
    const all = facts.flatMap(([, value]) => fieldsOf(value));
    const fields = [...groupedBy(all, ([path]) => path)].map(([path, same]) => [path, repeated(same.map(([, words]) => words))] as const);
    return { source, fields: Object.fromEntries(fields) };
  });
}

function isPoll([source, value]: Fact, all: Polls): boolean {
  const fields = all.find((one) => one.source === source)?.fields;
  return fields !== undefined && fieldsOf(value).every(([path, words]) => fields[path] === null || fields[path]?.includes(words) === true);
}

/** Whether it has the source of polls, and is none. */
export const differsFromPolls = (fact: Fact, all: Polls): boolean => all.some(({ source }) => source === fact[0]) && !isPoll(fact, all);

const APART = ' (its polls)';

export const pollSource = (source: string): string => source + APART;

/** Gives a poll a source of its own, so that nothing counts it among the work. */
export const withPollApart = (fact: Fact, all: Polls = []): Fact => (isPoll(fact, all) ? [pollSource(fact[0]), fact[1]] : fact);

export const polls: Tolerance = {
  id: 'polls',
  skips:
    ({ polls: all = [] }) =>
    (fact) =>
      fact[0].endsWith(APART) || isPoll(fact, all),
};
