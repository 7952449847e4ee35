/** The state of a service as plain data, whichever store it comes from. */
import type { JsonValue } from '../simulation-api/sim.js';
import { daysAhead, isCall } from './sources.js';

export type JobState = 'waiting' | 'active' | 'completed' | 'failed';

/** In `Date.now()`. */
export interface Period {
  readonly fromMs: number;
  readonly toMs: number;
}

/** When a state can have taken a value from the clock: from the beginning of its trial until it was read, or during the start and the setup. */
export interface Span extends Period {
  readonly setup: Period;
}

/** A difference that does not count, with the evidence for that. */
export interface Excuse {
  readonly what: string;
  readonly why: string;
}

/** What a store knows about an item besides its value. */
export interface Traits {
  /** The parts of its own name, if it has one, as a key or a file does. Its source is then the pattern of that name. */
  readonly name?: readonly string[];
  /** The time that it has left, if items of its kind can expire. Infinity without a TTL. */
  readonly ttlMs?: number;
  readonly jobState?: JobState;
  /** Its value is one count, which stands at 0. */
  readonly isZero?: boolean;
  /** Its value is a set. */
  readonly isUnordered?: boolean;
  /** Its integers that can jump, by their names in `Habits.counters`. */
  readonly counters?: Readonly<Record<string, number>>;
  /** It is a file that the app has only appended to, and never read. */
  readonly isAppendOnly?: boolean;
  /** A request of the service has had it as its content, as with a message in a queue. */
  readonly isSent?: boolean;
  /** It is a message whose receiver must expect it twice. */
  readonly mayRepeat?: boolean;
  /** Of a response: the sources that its request has read. */
  readonly uses?: readonly string[];
  readonly span?: Span;
}

/** One row, key, file, call or response. Its source is the table, or a pattern such as `call POST bank/charges`. */
export type Fact = readonly [source: string, value: JsonValue, traits?: Traits];

export const sourcesOf = (facts: readonly Fact[]): readonly string[] => [...new Set(facts.map(([source]) => source))];

export const factsIn = (facts: readonly Fact[], source: string): readonly Fact[] => facts.filter(([own]) => own === source);

export const isAppendOnly = ([, , traits]: Fact): boolean => traits?.isAppendOnly === true;

export const isSent = ([source, , traits]: Fact): boolean => isCall(source) || traits?.isSent === true;

export const canExpire = ([, , traits]: Fact): boolean => traits?.ttlMs !== undefined;

/** Whether it has a TTL of up to about a day. */
export const expiresSoon = ([, , traits]: Fact): boolean => traits?.ttlMs !== undefined && daysAhead(traits.ttlMs) <= 1;

/** Whether it could have a TTL, and has none. */
export const neverExpires = ([, , traits]: Fact): boolean => traits?.ttlMs === Number.POSITIVE_INFINITY;

/** The events, locks and attempts of a queue differ between correct runs, so a job is compared only by its name, data and state. */
export function jobFact(source: string, job: unknown, data: unknown, jobState: JobState): Fact {
  return [source, { job, data, jobState } as JsonValue, { jobState }];
}

/** Undefined if the fact is no job. */
export const jobStateOf = ([, , traits]: Fact): JobState | undefined => traits?.jobState;
