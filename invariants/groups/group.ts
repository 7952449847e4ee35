/** Offers the invariants of one spec to other programs, which emit the events that the invariants read. */
import { type Invariant, violationAt } from '../../src/core/invariant.js';
import type { ProgramEvent, Tracer } from '../../src/core/ports.js';
import type { TraceEvent } from '../../src/core/trace.js';
import { UsageError } from '../../src/core/usage-error.js';
import { invariants } from '../index.js';
import { DEFAULTS, type EventOf, type EventType, INTEGERS, REQUIRED } from './event-fields.js';
import { gracefulWithoutTickets } from './graceful-deactivation.js';
import { JoinedChecker } from '../shared/joined-checker.js';

/** The invariants of one spec. Pass it as `invariants` to `simulation()` or `defineScenario()`. */
export interface InvariantGroup<Type extends EventType> extends ReadonlyArray<Invariant> {
  /** The events that a program may emit for this group. */
  readonly eventTypes: readonly Type[];
  /** Emits an event from this host. Throws UsageError for an event that the group does not read, or with a missing or invalid field. */
  emit(host: { readonly tracer: Tracer }, event: EventOf<Type>): void;
}

/** The events of a group: `GroupEvent<typeof wal>`. */
export type GroupEvent<Group> = Group extends { readonly eventTypes: readonly (infer Type extends EventType)[] } ? EventOf<Type> : never;

export interface GroupDescription<Type extends EventType> {
  /** The name of the export. */
  readonly name: string;
  readonly module: string;
  /** A run must have one of these, or the group has checked nothing. */
  readonly main: readonly Type[];
  /** The other events that the invariants read, without those of the simulator. */
  readonly others: readonly Type[];
}

/** Other programs emit no tickets. */
export const OFFERED = invariants.map((one) => (one.id === gracefulWithoutTickets.id ? gracefulWithoutTickets : one));

export function groupOf<const Type extends EventType>(description: GroupDescription<Type>): InvariantGroup<Type> {
  const { name, module, main, others } = description;
  const eventTypes = [...main, ...others];
  const members = OFFERED.filter(({ spec }) => spec?.startsWith(`${module}!`) === true).map((one) => memberOf(one, eventTypes));
  return Object.assign([...members, eventsArrive(description)], {
    eventTypes,
    emit({ tracer }: { readonly tracer: Tracer }, event: ProgramEvent): void {
      if (!eventTypes.some((type) => type === event.type))
        throw new UsageError(`${name} reads no event '${event.type}'; emit one of ${eventTypes.join(', ')}`);
      const whole = completed(withoutBigints(event));
      const wrong = wrongField(whole);
      // An incomplete event fails the run through `eventsArrive`, even if the program catches the error.
      tracer.emit(whole);
      if (wrong !== undefined) throw new UsageError(`${name}.emit: the event ${event.type} needs ${wrong.needed}, and ${wrong.seen}`);
    },
  });
}

/** A trace has only JSON. A bigint that a number would round becomes a string. */
function withoutBigints(event: ProgramEvent): ProgramEvent {
  const plain = { ...event };
  for (const [field, value] of Object.entries(event) as readonly (readonly [string, unknown])[])
    if (typeof value === 'bigint') Reflect.set(plain, field, Number.isSafeInteger(Number(value)) ? Number(value) : String(value));
  return plain;
}

const requiredOf = ({ type }: ProgramEvent): readonly string[] => (REQUIRED as Readonly<Record<string, readonly string[]>>)[type] ?? [];

/** With the defaults, and with numbers for integers that were given as strings. */
function completed(event: ProgramEvent): ProgramEvent {
  const whole = { ...(DEFAULTS as Readonly<Record<string, object>>)[event.type], ...event };
  for (const field of requiredOf(event)) {
    const value: unknown = Reflect.get(event, field);
    const isInteger = INTEGERS.has(field) && typeof value === 'string' && /^-?\d+$/.test(value) && Number.isSafeInteger(Number(value));
    if (isInteger) Reflect.set(whole, field, Number(value));
    if (field === 'key') Reflect.set(whole, field, keyOf(value));
    if (KEY_LISTS.has(field) && Array.isArray(value)) Reflect.set(whole, field, value.map(keyOf));
  }
  return whole;
}

const KEY_LISTS: ReadonlySet<string> = new Set(['keys', 'writes']);

const keyOf = (value: unknown): unknown => (typeof value === 'number' ? String(value) : value);

/** The first required field of a completed event that the invariants would misread, and so might pass. */
function wrongField(event: ProgramEvent): { readonly needed: string; readonly seen: string } | undefined {
  for (const field of requiredOf(event)) {
    const value: unknown = Reflect.get(event, field);
    if (value === undefined) return { needed: `the field '${field}'`, seen: 'it is missing' };
    const kind = unmetKind(field, value);
    if (kind !== undefined) return { needed: `${kind} in the field '${field}'`, seen: `it is ${JSON.stringify(value)}` };
  }
  return undefined;
}

function unmetKind(field: string, value: unknown): string | undefined {
  if (INTEGERS.has(field) && !Number.isSafeInteger(value)) return 'an integer below 2^53';
  if (KEY_LISTS.has(field) && !Array.isArray(value)) return 'an array of keys';
  // The invariants compare these by identity, so equal objects would differ.
  if ((field === 'state' || field === 'value') && typeof value === 'object' && value !== null) return 'a checksum or null';
  return field === 'status' && value !== 'complete' && value !== 'failed' ? "'complete' or 'failed'" : undefined;
}

/** The event itself, or those that a program has printed as JSON, if they have one of the types. */
function eventsIn(event: TraceEvent, types: readonly string[]): readonly TraceEvent[] {
  const bodies = event.body.type === 'log' ? printedBy(event) : [event.body];
  return bodies.filter(({ type }) => types.includes(type)).map((body) => ({ ...event, body: completed(body) }));
}

/** One call of `console` in a host function is one event, even if it prints several lines. */
function printedBy({ text = '' }: TraceEvent): readonly ProgramEvent[] {
  const whole = parsed(text);
  return whole === undefined ? text.split('\n').flatMap((line) => parsed(line) ?? []) : [whole];
}

function parsed(text: string): ProgramEvent | undefined {
  try {
    return text.trimStart().startsWith('{') ? (JSON.parse(text) as ProgramEvent) : undefined;
  } catch {
    return undefined;
  }
}

/** The invariant with printed events too. Without any event of the program, its judgement is unknown. */
function memberOf(invariant: Invariant, groupTypes: readonly string[]): Invariant {
  const { eventTypes = [] } = invariant;
  const own = eventTypes.filter((type) => groupTypes.includes(type));
  return {
    ...invariant,
    eventTypes: [...eventTypes, 'log'],
    // `eventsArrive` checks this for the whole group.
    allowsNoEvents: true,
    start(...settings) {
      const checker = invariant.start(...settings);
      let hasSeen = false;
      const member = new JoinedChecker([checker], (event) => {
        if (event.body.type !== 'log' && !own.includes(event.body.type)) return checker.observe(event);
        for (const read of eventsIn(event, own)) {
          // `eventsArrive` reports an incomplete event.
          if (wrongField(read.body) !== undefined) continue;
          hasSeen = true;
          const violation = checker.observe(read);
          if (violation !== undefined) return violation;
        }
        return undefined;
      });
      return Object.assign(member, { finish: () => (hasSeen ? checker.finish?.() : 'unknown') });
    },
  };
}

const INTERRUPTIONS = ['kill', 'crash', 'pause'];

/** Fails a run in which the group could not check anything, unless a fault may have stopped the program before its first event. */
function eventsArrive({ name, main, others }: GroupDescription<EventType>): Invariant {
  const types = [...main, ...others];
  return {
    id: `${name.replaceAll(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)}-events`,
    statement: `The program emits the events that the invariants of ${name} check.`,
    kind: 'always',
    eventTypes: [...types, ...INTERRUPTIONS, 'fault', 'log', 'phase'],
    allowsNoEvents: true,
    start() {
      let hasSeen = false;
      let hasFault = false;
      let isInterrupted = false;
      let hasEnded = false;
      let last: TraceEvent | undefined;
      return {
        observe(event) {
          last = event;
          hasEnded ||= event.body.type === 'phase' && Reflect.get(event.body, 'phase') === 'end';
          hasFault ||= event.body.type === 'fault';
          isInterrupted ||= INTERRUPTIONS.includes(event.body.type);
          for (const { body } of eventsIn(event, types)) {
            hasSeen ||= main.some((type) => type === body.type);
            const wrong = wrongField(body);
            if (wrong !== undefined) return violationAt(event, `the event ${body.type} has ${wrong.needed}`, wrong.seen);
          }
          return undefined;
        },
        finish() {
          if (hasSeen) return undefined;
          // A run that crashed or got stuck has its own verdict, which a violation would hide.
          if (!hasEnded || (hasFault && isInterrupted)) return 'unknown';
          const seen = `none, so ${name} has checked nothing; call ${name}.emit(host, event), or print the event as a line of JSON`;
          return {
            expected: `an event of the type ${main.join(' or ')}`,
            seen,
            atMicros: last?.at ?? 0,
            nodes: [],
            event: last?.index ?? 0,
          };
        },
      };
    },
  };
}
