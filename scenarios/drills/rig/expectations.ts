/** What a step states, and how that fails a run. An expectation is known by its drill, its step and its name, so each has an id of its own. */
import { type CountingInvariant, violationAt } from '../../../src/core/invariant.js';
import type { Micros, TraceValue, Tracer } from '../../../src/core/ports.js';
import type { DrillEvent } from '../../../src/kelpie/events/drill-events.js';
import { bodyOf, type EventBody } from '../../../src/kelpie/events/kelpie-events.js';

/** The name of an expectation is the same in every seed. What the seed has chosen may follow it. */
export type What = string | readonly [name: string, given: string];

const SHOWN_LENGTH_MAX = 300;
/** Through the rig and the functions that steps share. */
const FRAMES_MAX = 12;

/** Not those of the rig, which only passes an expectation on. */
const STEP_FILES = String.raw`scenarios/drills/(?!rig/)[\w/-]+\.ts`;

/** No part of their events, since a stack names the paths of a machine. */
const stacks = new WeakMap<object, string>();

export function callHere(): Error {
  const limit = Error.stackTraceLimit;
  Error.stackTraceLimit = FRAMES_MAX;
  const call = new Error('here');
  Error.stackTraceLimit = limit;
  return call;
}

/** Ends a step that has waited in vain. */
export class WaitedInVain extends Error {
  constructor(
    readonly what: string,
    readonly call: Error,
  ) {
    super(`the drill has waited a minute in vain until ${what}`);
  }
}

function inWords(value: TraceValue | undefined, isInList = false): string {
  if (value === null || value === undefined) return 'nothing';
  if (typeof value === 'boolean') return value ? 'yes' : 'no';
  if (!Array.isArray(value)) return JSON.stringify(value);
  if (value.length === 0) return 'none';
  const items = value.map((item: TraceValue) => inWords(item, true)).join(', ');
  return isInList ? `(${items})` : items;
}

const cut = (text: string): string => (text.length > SHOWN_LENGTH_MAX ? `${text.slice(0, SHOWN_LENGTH_MAX)}...` : text);
const isSame = (one: unknown, other: unknown): boolean => JSON.stringify(one) === JSON.stringify(other);
const LIST_LENGTH_PLAIN = 3;

/** The eye does not find it in a long list. */
function firstDifference(seen: TraceValue, expected: TraceValue | undefined): string {
  if (!Array.isArray(seen) || !Array.isArray(expected) || seen.length <= LIST_LENGTH_PLAIN) return '';
  const at = seen.findIndex((item, nth) => !isSame(item, expected[nth]));
  return at < 0 ? '' : `; item ${at + 1} is ${cut(inWords(seen[at], true))} instead of ${cut(inWords(expected[at], true))}`;
}

export class Expectations {
  readonly #tracer: Tracer;

  constructor(tracer: Tracer) {
    this.#tracer = tracer;
  }

  oneOf(what: What, seen: TraceValue, allowed: readonly TraceValue[]): void {
    const shown = cut(inWords(seen));
    if (allowed.some((value) => isSame(value, seen))) return this.#emit(what, shown);
    this.#emit(what, shown + firstDifference(seen, allowed[0]), cut(allowed.map((value) => inWords(value)).join('; or ')));
  }

  between(what: What, seen: number, min: number, max: number, unit: (value: number) => string = String): void {
    const range = min === 0 && seen >= 0 ? `at most ${unit(max)}` : `${unit(min)} to ${unit(max)}`;
    this.#emit(what, unit(seen), min <= seen && seen <= max ? undefined : range);
  }

  /** For what a step has thrown. */
  failWith(error: unknown): void {
    if (error instanceof WaitedInVain) this.#emit(`whether ${error.what}`, 'not within a minute', 'yes', error.call);
    else this.#emit('how the step ends', `it throws ${String(error)}`, 'without an error', error instanceof Error ? error : undefined);
  }

  #emit(what: What, seen: string, expected?: string, call?: Error): void {
    const named = typeof what === 'string' ? { what } : { what: what[0], given: what[1] };
    const event: DrillEvent = { type: 'drill.expect', ...named, seen, ...(expected !== undefined && { expected }) };
    if (expected !== undefined) stacks.set(event, (call ?? callHere()).stack ?? '');
    this.#tracer.emit(event);
  }
}

export const inMilliseconds = (micros: Micros): string => `${Math.round(micros) / 1_000} ms`;

/** Accepted ids contain its id. */
export const expectations: CountingInvariant<EventBody> = {
  id: 'answers-fit-requests',
  statement: 'Each step of a drill meets its expectations.',
  kind: 'always',
  eventTypes: ['drill.expect'],
  start: () => ({
    comparisons: 0,
    observe(event) {
      const body = bodyOf(event);
      this.comparisons++;
      if (body.type !== 'drill.expect' || body.expected === undefined) return undefined;
      const stack = stacks.get(body) ?? '';
      const subject = body.given === undefined ? body.what : `${body.what} (${body.given})`;
      const violation = violationAt(event, `${subject}: ${body.expected}`, `${body.what}: ${body.seen}`);
      return { ...violation, finding: body.what, step: { drill: '', name: '', stack, filePattern: STEP_FILES } };
    },
  }),
};
