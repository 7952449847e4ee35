/** What a database host writes into the trace. No event of a client shows its statements, so reports need these. */
import { describeEvent, type EventDescription } from '../core/event-descriptions.js';
import type { Observed } from '../core/observed.js';
import type { ProgramEvent, Tracer } from '../core/ports.js';
import { keepBeside } from '../sim/trace/event-sources.js';
import { countStatement } from './statement-count.js';

/** Characters that an event keeps. */
const TEXT_MAX = 160;

/** A connection, as events name it. */
export interface Origin {
  /** The host of the client. */
  readonly from: string;
  /** The number of its session on the server. */
  readonly pid: number;
  /** The number of its transaction on this server; 0 outside of one. */
  readonly transaction: number;
}

export type Shown = readonly (string | null)[];

/** A statement that has ended. */
export interface Ended {
  /** Its text. Empty for an error while none runs. */
  readonly body: string;
  readonly values: Shown;
  /** What it has done, or the message of its error. */
  readonly result: string;
  readonly rows: readonly Shown[];
  /** The code of its error. */
  readonly sqlstate?: string;
  /** Set where the text and the result do not show it, as for the victim of a deadlock in MySQL. */
  readonly endsTransaction?: true;
  /** Of the whole response of a real server, so that the trace hash covers it. */
  readonly digest?: string;
}

interface StatementEvent extends Origin, Ended {
  readonly type: 'handle';
  readonly request: number;
}

interface WaitEvent extends Origin {
  readonly type: `${string}.wait`;
  readonly body: string;
  readonly blockers: readonly { readonly from: string; readonly pid: number; readonly transaction: number }[];
}

/** The session has ended within a transaction: its client has gone, or the server has ended it. */
interface AbandonedEvent extends Origin {
  readonly type: `${string}.abandoned`;
}

export const cut = (text: string, length = TEXT_MAX): string => (text.length <= length ? text : `${text.slice(0, length)}...`);

/** Statements can be long, so it reads only the words that an event keeps. */
function oneLine(text: string): string {
  const start = text
    .slice(0, 4 * TEXT_MAX)
    .replace(/\s+/g, ' ')
    .trim();
  return cut(start.length > TEXT_MAX ? start : text.replace(/\s+/g, ' ').trim());
}

export const tuple = (values: Shown): string => `(${values.map((value) => value ?? 'null').join(', ')})`;
const nameOf = ({ from, transaction }: Origin): string => (transaction === 0 ? from : `${from} in transaction ${transaction}`);

/** Empty if the result only repeats the command, as for `BEGIN`. */
function outcomeOf({ body, result, rows, sqlstate }: StatementEvent): string {
  const outcome = sqlstate === undefined ? [result, ...rows.map(tuple)].join(' ') : `error ${sqlstate}: ${result}`;
  return outcome.toLowerCase() === body.toLowerCase().split(/[ ;]/)[0] ? '' : outcome;
}

const FINDS_NOTHING = /^(?:(?:SELECT|UPDATE|DELETE) 0|0 (?:rows|documents)(?: \w+)?)$/;

function resultOf(event: StatementEvent): Observed {
  const { result, rows, sqlstate } = event;
  if (sqlstate !== undefined) return { result: outcomeOf(event), error: result };
  return { result: outcomeOf(event), summary: result, returned: rows.map(tuple).join(' '), isEmpty: FINDS_NOTHING.test(result) };
}

function sentenceOf(event: StatementEvent): string {
  const { body, values, result, sqlstate } = event;
  if (body === '' && sqlstate !== undefined) return `reports error ${sqlstate} to ${nameOf(event)}: ${result}`;
  const outcome = outcomeOf(event);
  return `runs a statement of ${nameOf(event)}: ${body}${values.length > 0 ? ` with ${tuple(values)}` : ''}${outcome === '' ? '' : ` -> ${outcome}`}`;
}

const STATEMENT: EventDescription<StatementEvent> = { sentence: sentenceOf, importance: 48 };
const FAILED_STATEMENT: EventDescription<StatementEvent> = { sentence: sentenceOf, importance: 56 };
const describedWait = (observed: () => Observed): EventDescription<WaitEvent> => ({
  sentence: (event) =>
    `makes ${nameOf(event)} wait for ${event.blockers.map(nameOf).join(' and ') || 'a lock'}: ${observed().request ?? event.body}`,
  importance: 54,
});
const ABANDONED: EventDescription<AbandonedEvent> = {
  sentence: ({ from, transaction }) => `rolls back transaction ${transaction} of ${from}, whose session has ended`,
  importance: 48,
};

export type Readable = Pick<Ended, 'values' | 'rows'>;

/** What a recorded run keeps beside an event. */
export interface Beside {
  /** The index of the event in which the client sent the statement. */
  readonly sent: number | undefined;
  readonly observed: () => Observed;
  /** What reports show in place of the binary values of the event. */
  readonly readable?: () => Readable;
}

export class SessionEvents {
  readonly #tracer: Tracer;
  readonly #maker: string;
  #requests = 0;

  /** @param maker begins the types of events, as in `postgres.wait` */
  constructor(tracer: Tracer, maker: string) {
    this.#tracer = tracer;
    this.#maker = maker;
  }

  ended(origin: Origin, { body, values, result, ...rest }: Ended, { sent, observed, readable }: Beside): void {
    countStatement();
    const event: StatementEvent = {
      type: 'handle',
      ...origin,
      request: ++this.#requests,
      body: oneLine(body),
      values,
      result: cut(result),
      ...rest,
    };
    const shown = (): StatementEvent => ({ ...event, ...readable?.() });
    const usual = event.sqlstate === undefined ? STATEMENT : FAILED_STATEMENT;
    const description = readable === undefined ? usual : { ...usual, sentence: () => sentenceOf(shown()) };
    this.#emit(event, description, {
      sent,
      observed: () => ({ ...observed(), ...resultOf(shown()) }),
      ...(readable && { readable }),
    });
  }

  waits(origin: Origin, text: string, blockers: readonly Origin[], beside: Beside): void {
    this.#emit<WaitEvent>(
      { type: `${this.#maker}.wait`, ...origin, body: oneLine(text), blockers },
      describedWait(beside.observed),
      beside,
    );
  }

  sessionEnded(origin: Origin): void {
    if (origin.transaction === 0) return;
    this.#emit<AbandonedEvent>({ type: `${this.#maker}.abandoned`, ...origin }, ABANDONED, { sent: undefined, observed: () => ({}) });
  }

  #emit<Event extends ProgramEvent>(event: Event, description: EventDescription<Event>, beside: Beside): void {
    keepBeside(event, beside);
    describeEvent(event, description);
    this.#tracer.emit(event);
  }
}
