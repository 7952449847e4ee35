/**
 * The events of generated calls. Arguments and results are their detail `shown`, which is not hashed: it may have the messages of Node's errors, or
 * names that a test makes unique for each run.
 */
import type { FixedDelay, TimerAim } from './call-plan.js';
import type { EventDescription, EventDescriptions, EventFields } from './event-descriptions.js';

/** The timer for which the generator has waited. */
export interface AimedAt {
  readonly side: TimerAim['side'];
  /** The delay with which it was set. */
  readonly timerMs: number;
}

/** When the generator has acted. */
export interface CallMoment {
  /** Its waits since the call `since`. Several if it has left out calls in between. */
  readonly waits: readonly FixedDelay[];
  readonly aim?: AimedAt;
  /** The number of a call; 0 before the first. */
  readonly since: number;
  /** The callback in which it acts. */
  readonly inside: string | null;
}

export type CallEvent =
  | { readonly type: 'calls.options' }
  /** `call` numbers the calls of all hosts. Without a moment, it gives back a handle at the end. */
  | { readonly type: 'calls.call'; readonly call: number; readonly method: string; readonly moment: CallMoment | null }
  | { readonly type: 'calls.result'; readonly call: number; readonly method: string; readonly isFailed: boolean }
  | { readonly type: 'calls.abort'; readonly moment: CallMoment }
  | { readonly type: 'calls.callback'; readonly callback: string }
  | {
      readonly type: 'calls.callback-end';
      readonly callback: string;
      readonly takes: FixedDelay;
      readonly aim?: AimedAt;
      readonly isFailed: boolean;
    }
  /** After the last call, it waits for the timers that the code under test has left. */
  | { readonly type: 'calls.last-timers' };

export const isCallEvent = ({ type }: { readonly type: string }): boolean => Object.hasOwn(callEvents, type);

const WORDS = { microtask: 'a microtask', '3 microtasks': '3 microtasks', turn: 'a turn of the event loop' } as const;

const SIDES = { before: 'just before', at: 'at the same moment as', after: 'just after' } as const;

const aimText = (aim: AimedAt | undefined): string => (aim === undefined ? '' : `, ${SIDES[aim.side]} a timer of ${aim.timerMs} ms`);

function waitsText(waits: readonly FixedDelay[]): string {
  const ms = waits.reduce<number>((sum, wait) => (typeof wait === 'number' ? sum + wait : sum), 0);
  const short = waits.flatMap((wait) => (typeof wait === 'number' || wait === 'now' ? [] : WORDS[wait]));
  return [...(ms > 0 ? [`${ms} ms`] : []), ...short].join(' and ');
}

function momentText({ waits, aim, since, inside }: CallMoment): string {
  if (inside !== null) return `, inside ${inside}`;
  const waited = waitsText(waits);
  if (since === 0) return `${waited === '' ? '' : `, after ${waited}`}${aimText(aim)}`;
  return `, ${waited === '' ? 'right' : waited} after #${since}${aimText(aim)}`;
}

function outcomeText(isFailed: boolean, shown: string): string {
  if (isFailed) return `fails with ${shown}`;
  return shown === 'undefined' ? 'returns' : `returns ${shown}`;
}

type Sentences = { readonly [Event in CallEvent as Event['type']]: (event: Event, shown: string) => string };

const SENTENCES: Sentences = {
  'calls.options': (_event, shown) => `options ${shown}`,
  'calls.call': ({ call, method, moment }, shown) => `#${call} ${method}(${shown})${moment === null ? ', at the end' : momentText(moment)}`,
  'calls.result': ({ call, method, isFailed }, shown) => `#${call} ${method} ${outcomeText(isFailed, shown)}`,
  'calls.abort': ({ moment }) => `abort the signal of #${moment.since}${momentText(moment)}`,
  'calls.callback': ({ callback }, shown) => `${callback}(${shown}) is called`,
  'calls.callback-end'({ callback, takes, aim, isFailed }, shown) {
    return `${callback} ${outcomeText(isFailed, shown)}${takes === 'now' ? '' : `, after ${waitsText([takes])}`}${aimText(aim)}`;
  },
  'calls.last-timers': () => 'wait for the timers that are left',
};

/** Reports list the calls apart from the story, so they have no importance for it. */
export const callEvents: EventDescriptions = Object.fromEntries(
  Object.entries(SENTENCES).map(([type, sentence]): [string, EventDescription] => [
    type,
    { importance: 0, sentence: (event: EventFields, { shown }) => sentence(event as never, typeof shown === 'string' ? shown : '') },
  ]),
);
