/** How a project describes its events. Reports know the events of the simulated world, and all others only from here. */
import type { NodeId, ProgramEvent, TraceValue } from './ports.js';

/** The fields of an event. */
export type EventFields = Readonly<Record<string, TraceValue | undefined>>;

/**
 * What an event means for the story of a failure.
 *
 * - `begins-operation`, `ends-operation`: a client starts an `operation`, or learns its result. The page draws the wait between them.
 * - `begins-call`, `part-of-call`: steps of a client library below an operation. A story begins there, and shows either them or the operation.
 * - `gains-subject`, `loses-subject`, `moves-subject`: the host owns the `subject` from now on, no longer does, or gives it to another host.
 * - `changes-subject`: a write of the `subject` takes effect. A wrong value is shown with its latest writes, and with those events of the same
 *   `links` that have the next traits.
 * - `begins-work`, `part-of-write`, `retries`: a host starts to work on a request, says what it writes or whom it calls, or fails an attempt or repeats one.
 * - `about-host`: a decision about a `host` as a whole, such as its membership. Shown for failures without a subject.
 * - `reads-back`: a final check reads stored data, so its causes explain nothing.
 * - `routine`: reads and repetitions, which only fill places that are left.
 * - `begins-step`: a part of the run begins that shares nothing with those before it. A story begins at the last such event.
 * - `depends-on-clocks`: changes of clocks are shown beside it.
 */
export type EventTrait =
  | 'begins-operation'
  | 'ends-operation'
  | 'begins-call'
  | 'part-of-call'
  | 'gains-subject'
  | 'loses-subject'
  | 'moves-subject'
  | 'changes-subject'
  | 'begins-work'
  | 'part-of-write'
  | 'retries'
  | 'about-host'
  | 'reads-back'
  | 'routine'
  | 'begins-step'
  | 'depends-on-clocks';

/** How an operation ended for its client. `completed`: it got a response, of which the description knows no more. */
export type OperationOutcome = 'succeeded' | 'completed' | 'failed' | 'indeterminate';

/**
 * The beginning of an operation of some `kind`, or its end. `id` is the same in both, and unique on its host. `detail` is a part of its kind that
 * was not known at its beginning. `text` is the operation with its input, for the chart of a workload.
 */
export type OperationStep =
  | { readonly id: string; readonly kind: string; readonly text?: string }
  | { readonly id: string; readonly outcome: OperationOutcome; readonly detail?: string | undefined };

export interface EventDescription<Body = EventFields> {
  /** The event in plain words, after the name of its host: `confirms order 4`. */
  sentence?(event: Body, details: EventFields): string;
  /** How much it explains, from 0 to 100; 55 by default. Reports show events from 40, and those from 20 where there are few others. */
  readonly importance?: number;
  /** What it is about, such as an order or a key. A report follows the subject of the failure, and leaves out events about others. */
  subject?(event: Body, details: EventFields): string | undefined;
  /** Names that it shares with other events of the same piece of work, such as the id of a request. */
  links?(event: Body): readonly string[];
  /** The id of the client's operation that it belongs to. */
  operation?(event: Body): string | undefined;
  /** For the trait `about-host`; the host of the event by default. */
  host?(event: Body): NodeId | undefined;
  readonly traits?: readonly EventTrait[];
  /** For the overview of a run, which counts operations by kind and outcome. By default, the traits say where one begins and ends. */
  operationStep?(event: Body): OperationStep;
  /** Whether the system recovers from a fault with this event, as by replaying a log. The overview of a run lists such events. */
  isRecovery?(event: Body): boolean;
}

/** By the type of the event. The entry `*` gives every event what its own entry leaves out. */
export type EventDescriptions = Readonly<Record<string, EventDescription>>;

/** A description applied to one event: plain data, which can be sent to the thread that reports. */
export interface EventMeaning {
  readonly sentence: string | undefined;
  readonly importance: number | undefined;
  readonly subject: string | undefined;
  readonly links: readonly string[];
  readonly operation: string | undefined;
  readonly host: NodeId | undefined;
  readonly traits: readonly EventTrait[];
  readonly operationStep?: OperationStep | undefined;
  readonly isRecovery?: boolean | undefined;
}

/** Descriptions from sentences, with the importance of each type. */
export const describing = (
  sentences: Readonly<Record<string, (event: never) => string>>,
  importanceOf: (type: string) => number | undefined = () => undefined,
): EventDescriptions =>
  Object.fromEntries(
    Object.entries(sentences).map(([type, sentence]) => {
      const importance = importanceOf(type);
      return [type, { sentence: sentence as (event: EventFields) => string, ...(importance === undefined ? {} : { importance }) }];
    }),
  );

/** The descriptions with more fields for some of their types. */
export const extended = (descriptions: EventDescriptions, more: EventDescriptions): EventDescriptions => ({
  ...descriptions,
  ...Object.fromEntries(Object.entries(more).map(([type, fields]) => [type, { ...descriptions[type], ...fields }])),
});

const own = new WeakMap<ProgramEvent, EventDescription>();

/** Describes one event, for protocols that share a type of event with others, as HTTP and Redis share `handle`. */
export const describeEvent = <Body>(event: ProgramEvent & Body, description: EventDescription<Body>): void =>
  void own.set(event, description as EventDescription);

/** A description that throws must not change the run, and a program may emit a described type with other fields. */
function attempt<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}

/** Undefined for an event without a description. */
export function meaningOf(descriptions: EventDescriptions, event: ProgramEvent, details: EventFields = {}): EventMeaning | undefined {
  const ofType = Object.hasOwn(descriptions, event.type) ? descriptions[event.type] : undefined;
  const [ofAll, ofEvent] = [descriptions['*'], own.get(event)];
  if (ofAll === undefined && ofType === undefined && ofEvent === undefined) return undefined;
  const description = { ...ofAll, ...ofType, ...ofEvent };
  const fields = event as unknown as EventFields;
  const text = (read: () => unknown): string | undefined => {
    const value = attempt(read);
    return typeof value === 'string' || typeof value === 'number' ? String(value) : undefined;
  };
  return {
    sentence: text(() => description.sentence?.(fields, details)),
    importance: description.importance,
    subject: text(() => description.subject?.(fields, details)),
    links: attempt(() => description.links?.(fields).map(String)) ?? [],
    operation: text(() => description.operation?.(fields)),
    host: text(() => description.host?.(fields)),
    traits: description.traits ?? [],
    operationStep: attempt(() => description.operationStep?.(fields)),
    isRecovery: attempt(() => description.isRecovery?.(fields)),
  };
}
