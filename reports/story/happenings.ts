/** A trace as the things that a system does: requests, statements, commands, files, output, and what faults do to hosts. */
import { isCallEvent } from '../../src/core/call-events.js';
import { isLockWait } from '../../src/core/observed.js';
import type { Closing, Note } from '../../src/core/observed.js';
import type { Micros, NodeId } from '../../src/core/ports.js';
import type { TraceEvent } from '../../src/core/trace.js';
import { subjectOf } from '../meanings.js';
import { plainLines, plainWords, shownLines, shownText, withError } from '../plain-events.js';
import { type CutOff, cutOffNotes, unfinishedWords } from './cut-off.js';
import { isOfOneProcess } from './one-process.js';
import { continuesOutput, type Output, outputOf } from './output.js';

export type Kind =
  | 'request'
  | 'response'
  /** A statement, a command, an operation on a file, or an expiry. */
  | 'access'
  /** Over a WebSocket, or in the program's own protocol. */
  | 'message'
  | 'lock-wait'
  | 'output'
  /** A request or a connection has failed. */
  | 'error'
  /** A program closes a connection without an error. */
  | 'closing'
  /** A process throws, or exits with an error. */
  | 'crash'
  | 'fault'
  /** A kill, a pause or a stop. */
  | 'strike'
  /** A restart, a resumption, or what a crash does to a disk. */
  | 'aftermath'
  | 'other';

export interface Happening {
  readonly index: number;
  readonly at: Micros;
  readonly host: NodeId;
  readonly kind: Kind;
  readonly words: string;
  /** The event, or for a note the one before it. */
  readonly event: TraceEvent;
  readonly note?: Note;
  readonly output?: Output;
  /** What a server has run, or lets wait for a lock. */
  readonly statement?: string;
  readonly source?: string | undefined;
  readonly peer?: NodeId | undefined;
  /** The request on whose behalf it happens. */
  readonly within?: Happening | undefined;
  readonly reads: readonly string[];
  readonly writes: readonly string[];
  /** Of a request: its text, its response, and the event at which that is sent or, between host functions, received. */
  request?: string;
  result?: string | undefined;
  response?: Happening;
}

const NOTES_PER_EVENT_MAX = 1_024;
const CLOSINGS_PER_EVENT_MAX = 64;
const JSON_LENGTH_MAX = 120;
const KINDS: Readonly<Record<string, Kind>> = {
  crash: 'crash',
  kill: 'strike',
  pause: 'strike',
  stop: 'strike',
  resume: 'aftermath',
  connection: 'error',
  service: 'error',
  clock: 'other',
  choice: 'other',
};
/** The simulator's own bookkeeping. */
const SILENT: ReadonlySet<string> = new Set(['send', 'deliver', 'lose', 'phase', 'goal', 'request', 'answer']);

export const fieldOf = ({ body }: TraceEvent, name: string): unknown => Reflect.get(body, name);
const textOf = (event: TraceEvent, name: string): string => String(fieldOf(event, name));
/** Requests over HTTP name a port. */
export const hostIn = (event: TraceEvent, name: string): NodeId => textOf(event, name).replace(/:\d+$/, '');

function json(value: unknown): string {
  const text = JSON.stringify(value) ?? 'nothing';
  return text.length <= JSON_LENGTH_MAX ? text : `${text.slice(0, JSON_LENGTH_MAX)}...`;
}

/** What a client's `request` event asks for. */
export const requestText = (event: TraceEvent): string => {
  const body = fieldOf(event, 'body');
  return shownText(event.observed?.request ?? (typeof body === 'string' && /^[A-Z]+ \//.test(body) ? body : json(body)));
};

/** Only what belongs to the user's system names a line. */
const sourceOf = ({ source }: TraceEvent): string | undefined => (source?.startsWith('kelpie-dst/') === true ? undefined : source);

function kindOf(event: TraceEvent): Kind | undefined {
  const { type } = event.body;
  if (SILENT.has(type)) return undefined;
  if (type === 'boot') return fieldOf(event, 'reason') === 'restart' ? 'aftermath' : undefined;
  if (type === 'exit') return (fieldOf(event, 'code') ?? 0) === 0 ? undefined : 'crash';
  if (type === 'fault') return fieldOf(event, 'action') === 'begins' ? 'fault' : undefined;
  if (type === 'disk')
    return event.node === '' ? 'aftermath' : ['ok', 'ENOENT', 'EEXIST'].includes(textOf(event, 'outcome')) ? undefined : 'error';
  if (isLockWait(type)) return 'lock-wait';
  return Object.hasOwn(KINDS, type) ? KINDS[type] : 'other';
}

export class Happenings {
  readonly all: Happening[] = [];
  /** File calls, timers and aborts, if the run `isOfOneProcess`. `all` then has the same file calls. */
  readonly steps: Happening[] = [];
  /** Timers and aborts, which are not in `all`. */
  readonly turns: Happening[] = [];
  readonly trace: readonly TraceEvent[];
  /** The `request` events that have neither a response nor an error, by their client and number. */
  readonly unanswered = new Map<string, TraceEvent>();
  readonly #byIndex = new Map<number, Happening>();
  /** By the index of the client's `request` event. */
  readonly #handled = new Map<number, Happening>();
  readonly #cutOff: ReadonlyMap<Note, CutOff>;

  /** @param hasSteps whether it `isOfOneProcess`. Runs that are compared must agree on that. */
  constructor(
    trace: readonly TraceEvent[],
    readonly hasSteps = isOfOneProcess(trace),
  ) {
    this.trace = trace;
    this.#cutOff = cutOffNotes(trace);
    for (const event of trace) {
      const closings = (event.observed?.closings ?? []).slice(0, CLOSINGS_PER_EVENT_MAX);
      const room = NOTES_PER_EVENT_MAX - closings.length - 1;
      const { steps = [], notes: begun = [] } = event.observed ?? {};
      const mixed = (): readonly Note[] => [...begun, ...steps.filter(({ kind }) => kind === 'turn')].sort((a, b) => a.at - b.at);
      const notes = hasSteps ? steps.slice(-room) : mixed().slice(0, room);
      // A key expires before the command that finds that out.
      const isEarlier = ({ kind, at }: Note): boolean => kind === 'expiry' && at <= event.at;
      for (const note of notes.filter(isEarlier)) this.#addNote(event, note, -1);
      this.#addEvent(event);
      for (const [nth, note] of notes.entries()) {
        const one = isEarlier(note) ? undefined : this.#addNote(event, note, nth + 1);
        if (hasSteps && one !== undefined) this.steps.push(one);
      }
      for (const [nth, closing] of closings.entries()) this.#addClosing(event, closing, notes.length + nth + 1);
    }
  }

  at(index: number | undefined): Happening | undefined {
    return index === undefined ? undefined : this.#byIndex.get(index);
  }

  /** Also of an event that is usually left out. */
  of(event: TraceEvent): Happening {
    return this.at(event.index) ?? this.#make(event, 'other');
  }

  /** What the server made of a client's `request` event, if it got that far. */
  handledOf(request: TraceEvent): Happening | undefined {
    return this.#handled.get(request.index);
  }

  #add(event: TraceEvent, kind: Kind, more: Partial<Happening> = {}): Happening {
    const happening = this.#make(event, kind, more);
    this.all.push(happening);
    return happening;
  }

  #make(event: TraceEvent, kind: Kind, more: Partial<Happening> = {}): Happening {
    const { index, at, node, observed } = event;
    const happening: Happening = {
      index,
      at,
      host: node,
      kind,
      words: more.words ?? plainLines(event),
      event,
      source: sourceOf(event),
      within: kind === 'strike' ? undefined : this.at(event.within),
      reads: observed?.reads ?? [],
      writes: observed?.writes ?? [],
      ...more,
    };
    this.#byIndex.set(happening.index, happening);
    return happening;
  }

  #addNote(event: TraceEvent, note: Note, nth: number): Happening {
    const { at, node, words, source, reads = [], writes = [] } = note;
    const index = event.index + nth / NOTES_PER_EVENT_MAX;
    const cutOff = this.#cutOff.get(note);
    const happening = this.#make(event, 'access', {
      index,
      at,
      host: node,
      words: shownLines(cutOff === undefined ? words : unfinishedWords(note)),
      note,
      source,
      within: this.at(note.within),
      reads,
      writes: cutOff?.hasEffect === false ? [] : writes,
    });
    (note.kind === 'turn' ? this.turns : this.all).push(happening);
    return happening;
  }

  #addClosing(event: TraceEvent, { at, node, peer, error, source }: Closing, nth: number): void {
    const index = event.index + nth / NOTES_PER_EVENT_MAX;
    const words = shownText(`closes its connection with ${peer}${error === undefined ? '' : `: ${error}`}`);
    // It shares nothing with the event before it.
    const own = { index, at, node, incarnation: 0, cause: event.index, body: { type: 'closing', to: peer } };
    this.#add(own, error === undefined ? 'closing' : 'error', { words, source });
  }

  #addOutput(event: TraceEvent): void {
    const { trace } = this;
    if (continuesOutput(event, trace[event.index - 1])) return;
    const events = [event];
    for (let next = trace[event.index + 1]; next !== undefined && continuesOutput(next, events.at(-1)); next = trace[next.index + 1])
      events.push(next);
    const output = outputOf(events);
    if (output === undefined) return;
    const happening = this.#add(event, 'output', { words: output.words, output });
    for (const { index } of events) this.#byIndex.set(index, happening);
  }

  #addEvent(event: TraceEvent): void {
    const { node, body, observed } = event;
    const key = `${node} ${textOf(event, 'request')}`;
    // No event ends a request that was upgraded to another protocol.
    if (body.type === 'request' && observed?.status === 101)
      this.#add(event, 'other', { words: `upgrades its connection to ${hostIn(event, 'to')}: ${requestText(event)}` });
    else if (body.type === 'log') this.#addOutput(event);
    else if (observed?.messages !== undefined) this.#add(event, 'message');
    else if (body.type === 'request') this.unanswered.set(key, event);
    else if (body.type === 'answer' || body.type === 'request.failed') this.#settle(event, key);
    else if (body.type === 'handle') this.#addHandled(event);
    else if (body.type === 'send' && observed?.result !== undefined) {
      const request = this.at(observed.partner);
      const words = shownText(`responds to ${hostIn(event, 'to')}: ${observed.result}`);
      const response = this.#add(event, 'response', { words, peer: hostIn(event, 'to'), within: request });
      for (const one of [request, ...(observed.otherPartners ?? []).map((index) => this.at(index))])
        if (one !== undefined) one.response = response;
    } else this.#addPlain(event);
  }

  #addPlain(event: TraceEvent): void {
    // Reports list them apart.
    if (isCallEvent(event.body)) return;
    const kind = kindOf(event);
    if (event.body.type === 'kill' || event.body.type === 'crash' || event.body.type === 'exit')
      for (const [key, request] of this.unanswered) if (request.node === event.node) this.unanswered.delete(key);
    // The rule for subjects asks for those of them that it needs.
    if (kind === undefined || (kind === 'other' && subjectOf(event) !== undefined)) return;
    const disk = fieldOf(event, 'disk');
    if (typeof disk === 'string') this.#add(event, kind, { host: disk, words: plainWords(event).replace(`${disk} `, '') });
    else if (this.#cutsOff(event)) this.#add(event, kind, { words: `${plainWords(event)} takes effect` });
    else this.#add(event, kind, kind === 'lock-wait' ? { peer: hostIn(event, 'from'), statement: requestText(event) } : {});
  }

  /** Its sentence then ends with the operation, as in `before its sync of app/wal`. */
  #cutsOff({ index, body }: TraceEvent): boolean {
    return (body.type === 'fault' || body.type === 'kill') && [...this.#cutOff.values()].some(({ event }) => event === index);
  }

  #addHandled(event: TraceEvent): void {
    const { node, observed } = event;
    const peer = hostIn(event, 'from');
    const isHttp = observed?.headers !== undefined;
    if (!isHttp && observed?.request !== undefined)
      return void this.#add(event, 'access', { peer, statement: requestText(event), result: observed.result });
    const asked = isHttp ? this.trace[observed.partner ?? -1] : this.unanswered.get(`${peer} ${textOf(event, 'request')}`);
    const request = requestText(event);
    // The sender has its response from another copy, has given up, or has died.
    const unawaited = !isHttp && asked === undefined ? 'no longer awaited' : undefined;
    const handled = this.#add(event, 'request', {
      words: `handles ${request} from ${peer}`,
      request,
      result: observed?.result === undefined ? unawaited : shownText(observed.result),
      peer,
      source: asked === undefined ? undefined : sourceOf(asked),
      within: this.at(asked?.within),
      // Nothing says what a request to a host function does.
      ...(isHttp ? {} : { reads: [`URL ${node}`], writes: [`URL ${node}`] }),
    });
    if (asked !== undefined) this.#handled.set(asked.index, handled);
  }

  #settle(event: TraceEvent, key: string): void {
    const asked = this.unanswered.get(key);
    this.unanswered.delete(key);
    if (asked === undefined) return;
    const handled = this.handledOf(asked);
    if (event.body.type === 'request.failed') {
      const why = withError(textOf(event, 'code'), event);
      const words = `gets no response from ${hostIn(event, 'to')} to ${requestText(asked)}: ${shownText(why)}`;
      this.#add(event, 'error', { words, source: sourceOf(asked), within: handled ?? this.at(asked.within) });
    } else if (handled !== undefined && handled.event.observed?.headers === undefined) {
      handled.result = shownText(json(fieldOf(event, 'body')));
      const words = `gets the response of ${handled.host}: ${handled.result}`;
      handled.response = this.#add(event, 'response', { words, peer: handled.host, within: handled, source: handled.source });
    }
  }
}

/** The outermost request that it belongs to, which may be itself. */
export function rootOf(happening: Happening): Happening | undefined {
  let root = happening.kind === 'request' ? happening : undefined;
  for (let one = happening.within; one !== undefined; one = one.within) root = one;
  return root;
}

/** The host whose program does it. */
export const doerOf = ({ kind, host, peer }: Happening): NodeId => (kind === 'response' || peer === undefined ? host : peer);

export const dataOf = ({ reads, writes }: Happening): readonly string[] => [...reads, ...writes];

/** Equal for the same thing in two runs. Transactions are numbered in the order of their beginning, which may differ. */
export const shapeOf = ({ host, peer, words, statement, result }: Happening): string =>
  `${host} ${statement === undefined ? words : `${peer}: ${statement}`}${result === undefined ? '' : ` -> ${result}`}`;

/** Equal for repetitions with other ids, counts and times, and with longer lists of them. */
export const patternOf = (happening: Happening): string =>
  shapeOf(happening)
    .replace(/[\w-]*\d[\w.-]*/g, '#')
    .replace(/#(?:, ?#)+/g, '#');

/** One of each pattern, in the order of the run. */
export function distinct(some: readonly Happening[], which: 'first' | 'last'): readonly Happening[] {
  const kept = new Map((which === 'last' ? some : some.toReversed()).map((one) => [patternOf(one), one]));
  return [...kept.values()].sort((a, b) => a.index - b.index);
}

/** The names that a message may contain. A name can have punctuation of its own, as `user:1` and `data.json` do. */
export function wordsOf(message: string): ReadonlySet<string> {
  const words = message.split(/[\s"'`,;()]+/).flatMap((word) => [word, ...word.split(/[=[\]{}<>]/)]);
  return new Set(words.flatMap((word) => [word, word.replace(/[.:!?]{1,3}$/, '')]).filter(Boolean));
}

export const hasStatus5xx = ({ kind, event }: Happening): boolean => kind === 'request' && (event.observed?.status ?? 0) >= 500;

/** Of a statement or a command. */
export const rejectionOf = ({ statement, event }: Happening): string | undefined =>
  statement === undefined ? undefined : event.observed?.error;

/** Clients of Redis expect NOSCRIPT, and try subcommands that a server may lack. */
const UNEXPECTED = /^(?!NOSCRIPT|ERR unknown subcommand)./;

export const isTrouble = (one: Happening): boolean =>
  one.kind === 'error' || one.output?.isTrouble === true || hasStatus5xx(one) || UNEXPECTED.test(rejectionOf(one) ?? '');
