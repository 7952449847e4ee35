/**
 * The nearest causes, which every story has: the timer, message or completion that the failing step was handling, the output that it has read,
 * and what faults did to these. They come from recorded edges, and need no guess.
 */
import type { Interference } from '../../src/core/observed.js';
import { SECOND } from '../../src/core/time.js';
import { roughly, type TraceEvent } from '../../src/core/trace.js';
import { isOfDevice } from './importance.js';
import { fieldOf, type Happening, type Happenings, hostIn } from './happenings.js';

const CAUSES_MAX = 60;
const LATEST_MAX = 3;
/** Without a fault that has held it, a message is remarkable from this delay on. */
const HELD_MICROS_MIN = SECOND;
const HOLDS: ReadonlySet<string> = new Set(['delay', 'throttle', 'hold', 'drop', 'duplicate']);

const faultsOf = (some: readonly Interference[]): string => [...new Set(some.map(({ fault }) => fault))].join(' and ');

export class Nearest {
  readonly causes: Happening[] = [];
  readonly #trace: readonly TraceEvent[];
  readonly #held = new Map<TraceEvent, readonly string[]>();

  constructor(happenings: Happenings, failure: Happening | undefined) {
    this.#trace = happenings.trace;
    if (failure === undefined) return;
    const chain = [failure.event];
    for (let cause = this.#trace[failure.event.cause]; cause !== undefined && chain.length < CAUSES_MAX; cause = this.#trace[cause.cause])
      chain.push(cause);
    const turns = happenings.turns.filter(({ index }) => index < failure.index);
    const sent = chain.find(({ node, body }) => body.type === 'send' && node !== failure.host);
    const own = turns.filter(({ host, index }) => host === failure.host && index > (sent?.index ?? -1));
    const isAtTimer = own.at(-1)?.at === failure.at;
    const abort = own.findLast(({ note }) => note?.operation === 'abort');
    const delaysTimers = this.#between(0, failure.index).some(({ seam }) => seam === 'timer');
    const late = turns.filter(({ note }) => delaysTimers && note?.lateMicros !== undefined);
    const read = this.#trace[failure.event.index - 1]?.observed?.outputOf;
    const printed = happenings.all.filter(({ kind, host, index }) => kind === 'output' && host === read && index < failure.index);
    if (isAtTimer) this.causes.push(...own.slice(abort === undefined ? -1 : -LATEST_MAX));
    this.causes.push(...(abort ? [abort] : []), ...late.slice(-LATEST_MAX), ...printed.slice(-LATEST_MAX));
    const step = sent && (happenings.at(sent.index) ?? happenings.at(sent.cause));
    if (step !== undefined && !isAtTimer) this.causes.push(step);
    // Where the trace cannot tell what a message means, its sender and its time remain.
    const input = chain.find((event) => event === sent || (event !== failure.event && isOfDevice(event)) || event.at < failure.at);
    if (input !== undefined && !isAtTimer && (input === sent ? (step?.kind ?? 'other') === 'other' : isOfDevice(input)))
      this.causes.push(happenings.of(input));
    for (const [nth, send] of chain.entries()) {
      const arrival = chain[nth - 1];
      if (send.body.type !== 'send' || arrival === undefined || arrival.node !== hostIn(send, 'to')) continue;
      // What a timer does has the cause of the step that set it.
      if (turns.some(({ host, at, index }) => host === arrival.node && at === arrival.at && index < arrival.index)) continue;
      if (this.#noteDelay(send, arrival) && this.#held.size <= 1) this.causes.push(happenings.of(send));
    }
  }

  /** What has held or duplicated a message, made a timer late or early, or failed an operation of a device. */
  notesOf({ event, note, host }: Happening): readonly string[] {
    if (note?.lateMicros !== undefined) {
      const faults = faultsOf(this.#between(0, event.index + 1).filter(({ seam, node }) => seam === 'timer' && node === host));
      return faults === '' ? [] : [`${faults} has ${note.lateMicros < 0 ? 'shortened' : 'delayed'} timers of ${host}`];
    }
    if (note !== undefined) return [];
    const held = this.#held.get(event);
    if (held !== undefined) return held;
    const [operation, outcome] = [fieldOf(event, 'operation'), fieldOf(event, 'outcome')];
    if (outcome === undefined || outcome === 'ok' || outcome === 'committed') return [];
    const before = this.#trace.findLast((one) => one.index < event.index && one.node === host && fieldOf(one, 'operation') === operation);
    const failing = this.#between(before?.index ?? 0, event.index).filter(
      (one) => one.seam === event.body.type && one.node === host && one.operation === operation && !HOLDS.has(one.verdict),
    );
    return failing.length === 0 ? [] : [`caused by ${faultsOf(failing.slice(-1))}`];
  }

  #noteDelay(send: TraceEvent, arrival: TraceEvent): boolean {
    const isOnItsWay = ({ seam, node, to, verdict }: Interference): boolean =>
      seam === 'packet' && node === send.node && to === arrival.node && HOLDS.has(verdict);
    const met = this.#between(send.index, arrival.index)
      .filter(isOnItsWay)
      .filter(({ datagram }) => datagram === undefined || datagram === fieldOf(send, 'message'));
    const copying = faultsOf(met.filter(({ verdict }) => verdict === 'duplicate'));
    const holding = faultsOf(met.filter(({ verdict }) => verdict !== 'duplicate'));
    const micros = arrival.at - send.at;
    const notes = copying === '' ? [] : [`duplicated by ${copying}`];
    if (holding !== '') notes.push(`held for ${roughly(micros)} by ${holding}`);
    else if (copying === '' && micros >= HELD_MICROS_MIN) notes.push(`held for ${roughly(micros)}`);
    if (notes.length > 0) this.#held.set(send, notes);
    return notes.length > 0;
  }

  /** What faults have done after the first of these events, and before the second. */
  #between(from: number, to: number): readonly Interference[] {
    return this.#trace.slice(from, to).flatMap(({ observed }) => observed?.interferences ?? []);
  }
}
