/**
 * Actor programs as plain data. A seed generates them, one actor type interprets them, and the reference model says what they must observe.
 * Saved cases contain them, so the names here never change.
 */
import type { Micros, TraceValue } from '../../../src/core/ports.js';

/** A JSON value, or a description of one that a case should not or cannot contain. `values.ts` builds it. */
export type Value =
  | TraceValue
  /** A string of this many characters, which repeats `of`. */
  | { readonly $long: number; readonly of: string }
  | { readonly $js: 'undefined' | 'toJSON' | 'date' | 'map' | 'nan' };

export type Program = readonly Step[];

/** The types of actors. `checked` has schemas, and `bare` has no hooks. An actor is named `type:id`. */
export const ACTOR_TYPES = ['plain', 'checked', 'bare'] as const;
export type ActorTypeName = (typeof ACTOR_TYPES)[number];

export const typeOf = (actor: string): ActorTypeName => actor.slice(0, actor.indexOf(':')) as ActorTypeName;

/** A call by a client or an actor. */
export type Call = {
  readonly actor: string;
  /** `run` interprets `steps`, `echo` returns its argument in a list, and no actor has `missing`. */
  readonly operation: 'run' | 'echo' | 'missing';
  readonly steps: Program;
  readonly argument: Value;
  /** Through `actor(type, id)` instead of `call`. */
  readonly typed?: true;
  readonly deadlineMicros?: Micros;
  readonly requestId?: string;
};

type ListOptions = { readonly limit?: number; readonly reverse?: true };

const PLAIN_SOURCES = ['Date.now', 'new Date', 'Math.random', 'randomUUID'] as const;
export type PlainSource = (typeof PLAIN_SOURCES)[number];
/** The time and the randomness of `ctx` and of ordinary JavaScript. They never make a repeat differ. */
export const REPEATED_SOURCES = ['time', 'int', 'between', 'chance', 'pick', 'shuffle', 'bytes', 'fork', ...PLAIN_SOURCES] as const;
/** The number of items in the state, the failures of the reminder, and a counter of runs outside of Kelpie. */
export const CHANGING_SOURCES = ['state', 'failures', 'runs'] as const;
export type Source = (typeof REPEATED_SOURCES)[number] | (typeof CHANGING_SOURCES)[number];

export const isRepeatedSource = (source: Source): boolean => REPEATED_SOURCES.some((one) => one === source);

/** The global `setTimeout`, and that of `node:timers/promises`. */
export const TIMER_KINDS = ['callback', 'promise'] as const;
export type TimerKind = (typeof TIMER_KINDS)[number];

export type Action =
  | { readonly do: 'state.read' | 'state.delete' }
  /** Assigns the state, or its field `items`, the value that it has. */
  | { readonly do: 'state.rewrite'; readonly what: 'state' | 'field' }
  /** Adds to `state.items`: through `ctx.state`, in a new state, or through a reference that it took earlier. */
  | { readonly do: 'state.append'; readonly value: Value; readonly how: 'in-place' | 'replace' | 'reference' }
  /** The schema of `checked` wants a number in `count`, takes any `note`, and lacks `extra`. */
  | { readonly do: 'state.assign'; readonly field: 'count' | 'note' | 'extra'; readonly value: Value }
  | { readonly do: 'kv.get' | 'kv.has' | 'kv.delete'; readonly key: Value }
  | { readonly do: 'kv.set'; readonly key: Value; readonly value: Value }
  | { readonly do: 'kv.clear' }
  | ({ readonly do: 'kv.list'; readonly prefix: string } & ListOptions)
  | ({ readonly do: 'kv.range'; readonly begin: string; readonly end: string } & ListOptions)
  /** The payload has `steps`, which the reminder runs, and `value`. */
  | {
      readonly do: 'reminders.set';
      readonly name: string;
      readonly afterMicros: Micros;
      readonly everyMicros?: Micros;
      readonly steps: Program;
      readonly value: Value;
    }
  | { readonly do: 'reminders.cancel'; readonly name: string }
  | { readonly do: 'reminders.list' }
  | ({ readonly do: 'call' } & Call)
  /** Awaits the open calls that are awaited at the end, and observes their outcomes in the order in which they have ended. */
  | { readonly do: 'join' }
  /** Its function takes `micros`, and returns a new name and `value`. With `throws`, it throws that instead, in its first `runs` or in all. */
  | {
      readonly do: 'record';
      readonly name: string;
      readonly value: Value;
      readonly micros?: Micros;
      /** It takes this long instead in the first run, which may be longer than every limit of the node. */
      readonly firstMicros?: Micros;
      readonly throws?: string;
      readonly runs?: number;
      /** It declares `value` as its input, and gets a key. */
      readonly hasInput?: true;
      /** Its function tries this use of `ctx`, and catches the error. */
      readonly misuses?: 'kv' | 'reminders' | 'call';
    }
  | { readonly do: 'take'; readonly from: Source }
  /** With `timer`, it uses that `setTimeout`, whose order among calls a repeat keeps. If it is awaited at the end, a join observes that order. */
  | { readonly do: 'sleep'; readonly micros: Micros; readonly heedsSignal?: true; readonly timer?: TimerKind }
  | { readonly do: 'hang' }
  /** `error` and `string` are no `KelpieError`. Anything else is the code of one, known or not. With `runs`, only so many runs throw. */
  | { readonly do: 'throw'; readonly what: string; readonly runs?: number }
  /** Ends the program with this result. Otherwise it returns the name of its run and the value of its last step. */
  | { readonly do: 'return'; readonly value: Value }
  /** Changes its argument, and the results of earlier runs. */
  | { readonly do: 'scribble' }
  /** Uses the `ctx` of the activation's previous run. */
  | { readonly do: 'old-context'; readonly use: 'state' | 'kv' | 'reminders' | 'call' }
  | { readonly do: 'ambient' }
  /** Writes keys or sets reminders until that is rejected. */
  | { readonly do: 'flood'; readonly of: 'kv' | 'reminders' };

export type Step = Action & {
  /** The program continues if the step throws. */
  readonly catches?: true;
  /** The program continues at once, and awaits the step at its end or never. What `kv` gives at the end is added to the result. */
  readonly awaits?: 'at-end' | 'never';
  /** Of a call that is never awaited: its promise does not even get a handler. */
  readonly ignores?: true;
  /** A timer of this length runs beside the step, and is cleared at its end, as for a timeout that only logs. */
  readonly watchMicros?: Micros;
  /** A cache saves this read or sleep in the even or the odd runs for one purpose. The run does not hold its result. */
  readonly cached?: 'even' | 'odd';
  /** Changes the objects that it passes, as soon as it has passed them, and those that it gets. */
  readonly scribbles?: true;
  /** A loop, in which a key or the name of a reminder ends with the number of the pass. `flow.ts` defines this field and the next two. */
  readonly times?: number;
  /** The step runs only if the latest held value is an error, is none, or has an odd checksum. */
  readonly when?: 'failed' | 'succeeded' | 'odd';
  /** So many of the latest held values replace its argument or value. */
  readonly uses?: number;
};

export const HOOKS = ['onActivate', 'onDeactivate', 'onEnd'] as const;
export type Hook = (typeof HOOKS)[number];

/** In a run with rehearsals, the result of a record with this name may be lost, as if its node had died before storing it. */
export const LOSABLE_RECORD = 'mail';

/** A reminder's program no longer runs after it has failed this often, so that every reminder can end. */
export const REMINDER_FAILURES_MAX = 3;
