/** The keys of BullMQ and Bull as jobs. */
import type { JsonValue } from '../../../simulation-api/sim.js';
import { type Fact, jobFact, type JobState } from '../../facts.js';
import { keySource } from './keys.js';

type Fields = Readonly<Record<string, unknown>>;

/** The start of all keys of a queue, if this key shows that there is one. @param hasField whether the key is a hash with this field */
export function bullPrefixOf(key: string, hasField: (field: string) => boolean): string | undefined {
  const [, prefix, name] = /^(.+:.+:)(meta|stalled-check)$/.exec(key) ?? /^(bull:.+:)(id)$/.exec(key) ?? [];
  return name !== 'meta' || hasField('opts.maxLenEvents') ? prefix : undefined;
}

/** @param value of the key `prefix + name` */
export function bullFacts(prefix: string, name: string, value: unknown): readonly Fact[] {
  // The schedules count, but not the jobs that they generate as time passes.
  if (name === 'repeat') return (value as readonly Fields[]).map(({ member }) => [keySource(prefix + name), member as JsonValue]);
  const { name: job = null, data, opts, processedOn, finishedOn, returnvalue } = (value ?? {}) as Fields;
  if (data === undefined || opts === undefined || name.startsWith('repeat:')) return [];
  const unfinished: JobState = processedOn === undefined ? 'waiting' : 'active';
  const finished: JobState = returnvalue === undefined ? 'failed' : 'completed';
  return [jobFact(`${keySource(prefix)}#`, job, data, finishedOn === undefined ? unfinished : finished)];
}
