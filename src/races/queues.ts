/**
 * Job queues as state: those of BullMQ, Bull and pg-boss. Their events, locks and counts of attempts differ between correct runs, so a queue is
 * compared only by the name, data and state of each job.
 */
import type { JsonValue } from '../simulation/sim.js';
import type { Fact } from './plan.js';
import { keySource } from './sources.js';

type JobState = 'waiting' | 'active' | 'completed' | 'failed';
type Fields = Readonly<Record<string, unknown>>;

const BOSS_TABLE = /(?:^|\/)pgboss\/(\w+)$/;
/** Only the application changes these. */
const BOSS_SETTINGS: readonly string[] = ['schedule', 'subscription'];

const jobFact = (source: string, job: unknown, data: unknown, jobState: string): Fact => [source, { job, data, jobState } as JsonValue];

/** Undefined if the fact is no job. */
export const jobStateOf = ([, value]: Fact): JobState | undefined => (value as { readonly jobState?: JobState } | null)?.jobState;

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

/** Rows of other tables than those of pg-boss stay as they are. */
export function withBossJob(fact: Fact): readonly Fact[] {
  const [, table] = BOSS_TABLE.exec(fact[0]) ?? [];
  if (table === undefined || BOSS_SETTINGS.includes(table)) return [fact];
  const { name, data, state } = fact[1] as Fields;
  if (table !== 'job' || typeof name !== 'string' || name.startsWith('__pgboss__')) return [];
  return [jobFact(fact[0], name, data, state === 'retry' ? 'active' : state === 'created' ? 'waiting' : String(state))];
}
