/** The contract of a row: one small rule of an invariant that is a table. The rows of a run share what is known about it. */
import type { Count, Knobs, ViolationDetails } from '../../../src/core/invariant.js';
import type { Micros } from '../../../src/core/ports.js';
import type { TraceEvent } from '../../../src/core/trace.js';
import type { EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import type { Members } from '../members.js';
import type { NodeSettings } from '../node-settings.js';
import type { Truth } from '../truth.js';

export type EventType = EventBody['type'];

/** The members of the union that can have this type. */
type BodyOf<Type, Body = EventBody> = Body extends { readonly type: infer Types } ? (Type extends Types ? Body : never) : never;

/** A function for each type of event that matters. */
export type On<Result> = { readonly [Type in EventType]?: (body: BodyOf<Type>, event: TraceEvent) => Result };

export type Verdict = ViolationDetails | undefined;

/** They have seen an event before any row gets it. */
export interface Facts extends Count {
  readonly truth: Truth;
  readonly members: Members;
  readonly settings: NodeSettings;
  readonly knobs: Knobs;
  /** The longest time of a message without faults; undefined if there is no such bound. */
  readonly messageMicros: Micros | undefined;
  /** See `../undisturbed.ts`. */
  isUndisturbed: boolean;
}

export interface RowChecker {
  readonly on: On<Verdict>;
  /** Called as time passes, with the state before this event. It finds what has not happened, so runs beyond the fault budget omit it. */
  tick?(event: TraceEvent): Verdict;
}

export interface Row {
  /** The id that its violations report. Without one, they report that of the table. */
  readonly id?: string | undefined;
  /** What must hold, as a sentence. */
  readonly statement: string;
  start(facts: Facts): RowChecker;
}

/** Calls the function that `on` has for this event. */
export function applied<Result>(on: On<Result>, event: TraceEvent): Result | undefined {
  // The key of the function is the type of this body.
  const handler = on[event.body.type as EventType] as ((body: unknown, event: TraceEvent) => Result) | undefined;
  return handler?.(event.body, event);
}

/** The same function for every type that one of these has. */
export const forTypesOf = <Result>(ons: readonly object[], handler: (event: TraceEvent) => Result): On<Result> =>
  Object.fromEntries(ons.flatMap(Object.keys).map((type) => [type, (_: unknown, event: TraceEvent) => handler(event)]));
