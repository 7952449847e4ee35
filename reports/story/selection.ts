/** Weighs the happenings of a failing run by how they are connected with the failure. The heaviest become its story. */
import type { Run } from '../../src/core/run.js';
import type { TraceEvent } from '../../src/core/trace.js';
import { dataOf, distinct, doerOf, fieldOf, type Happening, Happenings, patternOf, rootOf } from './happenings.js';
import { barsOf, type InFlight, inFlightAt, partsOf, type Transaction } from './in-flight.js';
import { actorOf, type Race, racesOn } from './races.js';
import { isStall, type Loops, loopsOf, lostSubscriptions } from './stall.js';

const LINES = { min: 8, max: 24 };
/** From `context` down, happenings only fill a story that is short. */
const WEIGHT = {
  failure: 100,
  fault: 95,
  crash: 92,
  progress: 90,
  race: 88,
  inFlight: 84,
  observation: 80,
  aftermath: 76,
  retry: 72,
  error: 62,
  write: 56,
  context: 40,
  recent: 10,
} as const;
const [STRIKES_MAX, DATA_MAX, PARTS_MAX, LATEST_MAX, CAUSES_MAX] = [4, 3, 6, 3, 400];
const TROUBLE = /\b(?:error|fail|refus|timeout|timed out|unable|cannot|fatal|warn)/i;
/** A command that gives a key its TTL. */
const EXPIRES = /\b(?:p?expire|p?setex|[EP]X)\b/i;
/** Drivers ask these about the database itself. */
const CATALOGUE = /^table (?:pg_|tables$|columns$)/;

export interface Hit {
  /** The line that shows the fault. */
  readonly line: Happening;
  /** The kill or pause, or else the same. */
  readonly strike: Happening;
  readonly inFlight: InFlight;
}

export interface Known {
  /** Labels of the faults that the failure needs. Undefined if that is not known. */
  readonly needed?: readonly string[] | undefined;
  /** The first event that a run without them lacks. */
  readonly partsAt?: number | undefined;
}

export const isTrouble = ({ kind, words, result }: Happening): boolean =>
  kind === 'error' || (kind === 'output' && TROUBLE.test(words)) || (kind === 'request' ? /^5\d\d\b/ : /^error/).test(result ?? '');

export class Selection {
  readonly happenings: Happenings;
  readonly bars: readonly Transaction[];
  readonly failure: Happening | undefined;
  readonly hits: readonly Hit[];
  /** Kills and pauses that the failure does not need. Their consequences would be riddles without them. */
  readonly needless: readonly Happening[];
  /** The data that the failure concerns. */
  readonly data: readonly string[];
  readonly races: readonly Race[];
  /** Only of a run that got stuck. */
  readonly loops: Loops | undefined;
  readonly #all: readonly Happening[];
  readonly #weights = new Map<Happening, number>();

  constructor(run: Run, trace: readonly TraceEvent[], known: Known = {}) {
    const happenings = new Happenings(trace);
    const [violation] = run.violations;
    this.happenings = happenings;
    this.bars = barsOf(happenings);
    this.failure =
      happenings.at(violation?.event) ?? (run.verdict === 'crash' ? happenings.all.findLast(({ kind }) => kind === 'crash') : undefined);
    this.#all = happenings.all.filter(({ index }) => index <= (this.failure?.index ?? Infinity));
    this.loops = isStall(run) ? loopsOf(this.#all, run.simMicros) : undefined;
    this.hits = this.#hits(known);
    const others = this.#all.filter((one) => one.kind === 'strike' && !this.hits.some(({ strike }) => strike === one));
    this.needless = known.needed === undefined || this.hits.length === 0 ? [] : distinct(others, 'first').slice(-LATEST_MAX);
    const observation = this.#observation();
    this.data = this.#data(observation, violation?.seen ?? run.reason ?? '');
    this.races = this.loops === undefined ? this.data.flatMap((data) => racesOn(data, this.#all)) : [];
    this.#weigh([this.failure], WEIGHT.failure);
    this.#weigh([observation], WEIGHT.observation);
    for (const hit of this.hits) this.#weighHit(hit);
    this.#weigh(this.needless, WEIGHT.error);
    this.#weighNamed(violation?.seen ?? '');
    this.#weighRaces();
    this.#weighData();
    this.#weighTrouble();
    if (this.mainRaces.length === 0) this.#weigh(this.#working().slice(-LINES.min), WEIGHT.recent);
  }

  /** In the order of the run. A line comes with the request that it belongs to. */
  chosen(): readonly Happening[] {
    const chosen = new Set<Happening>();
    for (const [one, weight] of [...this.#weights].sort(([a, x], [b, y]) => y - x || b.index - a.index)) {
      if (chosen.size >= (weight > WEIGHT.context ? LINES.max : LINES.min)) break;
      for (let part: Happening | undefined = one; part !== undefined; part = part.within) chosen.add(part);
    }
    return [...chosen].sort((a, b) => a.index - b.index);
  }

  #weigh(some: readonly (Happening | undefined)[], weight: number): void {
    for (const one of some) if (one !== undefined) this.#weights.set(one, Math.max(weight, this.#weights.get(one) ?? 0));
  }

  /** What programs do, without what they only repeat. */
  #working(): readonly Happening[] {
    return (this.loops?.progress ?? this.#all).filter(
      ({ kind }) => kind !== 'fault' && kind !== 'strike' && kind !== 'aftermath' && kind !== 'response',
    );
  }

  #hits({ needed, partsAt }: Known): readonly Hit[] {
    const { happenings } = this;
    const labelOf = (one: Happening | undefined): string | undefined =>
      one?.kind === 'fault' ? String(fieldOf(one.event, 'label')) : undefined;
    const hitOf = (line: Happening, strike: Happening, index = strike.index): Hit => ({
      line,
      strike,
      inFlight: inFlightAt(index, strike.host === '' ? undefined : strike.host, happenings, this.bars),
    });
    const hits: Hit[] = [];
    // A shrunk case has only faults that matter.
    const areFew = this.#all.filter(({ kind }) => kind === 'fault').length <= 2;
    const struck = new Set<Happening | undefined>();
    for (const strike of this.#all.filter(({ kind }) => kind === 'strike')) {
      const cause = happenings.at(strike.event.cause);
      const label = labelOf(cause);
      struck.add(cause);
      // Without a label the simulation did it, or a fault that strikes later than it begins.
      const isOwn = String(fieldOf(strike.event, 'reason')).includes('scenario');
      if (needed !== undefined && (label === undefined ? needed.length === 0 && !isOwn : !needed.includes(label))) continue;
      hits.push(hitOf(label !== undefined && cause?.host === strike.host ? cause : strike, strike));
    }
    for (const fault of this.#all.filter((one) => one.kind === 'fault' && !struck.has(one))) {
      if (!(needed?.includes(labelOf(fault) ?? '') ?? (fault.host !== '' || areFew))) continue;
      hits.push(hitOf(fault, fault, fault.host === '' && needed?.length === 1 ? Math.max(partsAt ?? 0, fault.index) : fault.index));
    }
    return hits.sort((a, b) => a.line.index - b.line.index).slice(-STRIKES_MAX);
  }

  /** The access from whose result the failure follows most directly. */
  #observation(): Happening | undefined {
    const { happenings } = this;
    let event = this.loops === undefined ? happenings.trace[this.failure?.event.cause ?? -1] : undefined;
    let request: Happening | undefined;
    for (let steps = 0; event !== undefined && steps < CAUSES_MAX; steps++) {
      const one = happenings.at(event.index);
      const candidates = [...(event.observed?.notes ?? []).map((note) => this.#all.find((each) => each.note === note)).reverse(), one];
      const access = candidates.find((each) => each?.kind === 'access' && dataOf(each).some((name) => !CATALOGUE.test(name)));
      if (access !== undefined && (request === undefined || access.index > request.index)) return access;
      if (one?.kind === 'request') return one;
      if (one?.kind === 'response') request ??= one.within;
      event = happenings.trace[event.cause];
    }
    return request;
  }

  #data(observation: Happening | undefined, message: string): readonly string[] {
    const touched = new Set(this.#all.flatMap(dataOf));
    const words = wordsOf(message);
    const named = [...touched].filter((name) => !name.startsWith('URL') && words.has(name.replace(/^(?:file [^:]*:(?:app\/)?|\S+ )/, '')));
    const interrupted = this.hits.flatMap(({ inFlight: { requests, transactions, unsynced } }) => [
      ...requests.flatMap((request) => partsOf(request, this.#all)),
      ...transactions.flatMap(({ statements }) => statements),
      ...unsynced,
    ]);
    const written = interrupted.flatMap(({ writes }) => writes);
    // A check that follows a write has read its data unseen, as with `db.query`. Any write of that request may be the one that it means.
    const request = observation?.kind === 'access' && observation.writes.length > 0 ? observation.within : undefined;
    const alongside = request === undefined ? [] : partsOf(request, this.#all).flatMap(({ writes }) => writes);
    const all = [...(observation === undefined ? [] : dataOf(observation)), ...named, ...written, ...alongside];
    return [...new Set(all)].filter((name) => !CATALOGUE.test(name) && !name.startsWith('names ')).slice(0, DATA_MAX);
  }

  #weighRequest(request: Happening, weight: number, around = Infinity): void {
    const parts = partsOf(request, this.#all);
    this.#weigh([request, ...parts.filter(({ index }) => index < around).slice(-PARTS_MAX)], weight);
    this.#weigh(parts.filter(({ index }) => index > around).slice(0, LATEST_MAX), weight - 1);
  }

  #weighHit({ line, strike, inFlight: { requests, transactions, unsynced } }: Hit): void {
    this.#weigh([line], WEIGHT.fault);
    const later = this.#all.filter(({ index }) => index > strike.index);
    const ends = later.findIndex(({ kind, host }) => kind === 'strike' && host === strike.host);
    const own = later.slice(0, ends === -1 ? undefined : ends).filter((one) => one.host === strike.host || doerOf(one) === strike.host);
    this.#weigh(own.filter(({ kind }) => kind === 'aftermath').slice(0, 2), WEIGHT.aftermath);
    this.#weigh(distinct(later.filter(isTrouble), 'first').slice(0, 2), WEIGHT.error + 1);
    for (const request of requests.slice(-LATEST_MAX)) {
      // A request that was only delayed says less than one that was cut short.
      const isCut =
        request.result === undefined || isTrouble(request) || later.some((one) => one.within === request && one.kind === 'error');
      this.#weighRequest(request, isCut ? WEIGHT.inFlight : WEIGHT.write, strike.index);
      if (!isCut) continue;
      const retries = later.filter((one) => one.kind === 'request' && one.host === request.host && one.request === request.request);
      const retry = retries.find(({ result }) => result !== undefined && !result.startsWith('5')) ?? retries.at(-1);
      if (retry !== undefined) this.#weighRequest(retry, WEIGHT.observation);
    }
    for (const { statements } of transactions)
      this.#weigh(
        statements.filter(({ index }) => index < strike.index).slice(this.loops === undefined ? -PARTS_MAX : -2),
        WEIGHT.inFlight,
      );
    this.#weigh(unsynced.slice(-LATEST_MAX), WEIGHT.inFlight);
    // Without a request, what the host did last and does first afterwards is all that shows what the fault interrupted.
    const isOwnWork = (one: Happening): boolean =>
      (one.writes.length > 0 || one.kind === 'output') &&
      one.note?.kind !== 'sync' &&
      (strike.host === '' || one.host === strike.host || doerOf(one) === strike.host) &&
      !this.loops?.patterns.has(patternOf(one));
    const weight = requests.length === 0 ? WEIGHT.retry : WEIGHT.context;
    this.#weigh(
      distinct(
        this.#all.filter((one) => one.index < strike.index && isOwnWork(one)),
        'last',
      ).slice(-LATEST_MAX),
      weight,
    );
    this.#weigh(
      distinct(
        own.filter((one) => isOwnWork(one) || one.note?.kind === 'read'),
        'first',
      ).slice(0, LATEST_MAX),
      weight - 1,
    );
  }

  /** The first writes of what the failure names, such as a lost value. */
  #weighNamed(message: string): void {
    const words = wordsOf(message);
    const isNamed = ({ event: { meaning } }: Happening): boolean =>
      meaning?.traits.includes('changes-subject') === true && meaning.links.some((name) => words.has(name));
    this.#weigh(this.#all.filter(isNamed).slice(0, LATEST_MAX), WEIGHT.progress);
  }

  /** The races of the story: the first often breaks something, and the last is nearest to the failure. */
  get mainRaces(): readonly Race[] {
    const [first, last] = [this.races[0], this.races.findLast(({ data }) => data === this.races[0]?.data)];
    if (first === undefined || last === undefined) return [];
    // Any two requests to a host function may conflict, so such a race says little where a fault explains more.
    const isGuess = last.write.reads.includes(last.data);
    return isGuess ? (this.hits.length > 0 ? [] : [last]) : [...new Set([first, last])];
  }

  #weighRaces(): void {
    for (const [nth, { data, read, other, write }] of this.mainRaces.entries()) {
      const weight = this.hits.length > 0 && nth > 0 ? WEIGHT.write : WEIGHT.race - nth;
      const before = this.#all.filter(({ index }) => index < other.index);
      const theirs = before.findLast((one) => one.reads.includes(data) && actorOf(one) === actorOf(other));
      const previous = before.findLast((one) => one.index < read.index && one.writes.includes(data) && !one.reads.includes(data));
      this.#weigh([read, other, write, theirs], weight);
      if (write.within !== undefined) this.#weighRequest(write.within, WEIGHT.write, write.index);
      this.#weigh(
        [previous, before.findLast((one) => one.index < read.index && one.writes.includes(data) && EXPIRES.test(one.words))].slice(
          0,
          other.note?.kind === 'expiry' ? 2 : 1,
        ),
        WEIGHT.error,
      );
      const between = this.#all.filter(({ index }) => index > read.index && index < write.index);
      this.#weigh(between.filter((one) => one.kind === 'lock-wait').slice(0, 2), WEIGHT.error);
      // A write takes effect with its transaction.
      const commits = this.bars.filter(({ kind, statements }) => kind === 'transaction' && statements.includes(other));
      this.#weigh(
        commits.map(({ statements }) => statements.at(-1)),
        WEIGHT.error,
      );
    }
  }

  /** A long history of the data is sampled: each kind of write when it first and last came. */
  #weighData(): void {
    const touches = (names: readonly string[]): boolean => names.some((name) => this.data.includes(name));
    const writes = this.#all.filter((one) => touches(one.writes));
    const isExplained = this.mainRaces.length > 0 || this.hits.some(({ inFlight }) => inFlight.requests.length > 0);
    if (this.loops !== undefined) return this.#weigh(distinct(writes, 'last').slice(-2), WEIGHT.write);
    const shown = writes.length <= PARTS_MAX || !isExplained ? writes.slice(-2 * PARTS_MAX) : [];
    this.#weigh(shown, WEIGHT.write);
    if (!isExplained) this.#weigh(distinct(writes, 'first').slice(-PARTS_MAX), WEIGHT.write - 1);
    const reads = this.#all.filter((one) => touches(one.reads));
    if (!isExplained) this.#weigh(reads.slice(-PARTS_MAX), WEIGHT.write - 2);
    const root = this.failure === undefined ? undefined : rootOf(this.failure);
    if (root !== undefined) this.#weighRequest(root, WEIGHT.inFlight);
  }

  /** No error is left out, but each kind is shown once. */
  #weighTrouble(): void {
    this.#weigh(
      distinct(
        this.#all.filter(({ kind }) => kind === 'crash'),
        'last',
      ).slice(-LATEST_MAX),
      WEIGHT.crash,
    );
    for (const crash of this.#all.filter(({ kind }) => kind === 'crash').slice(-1))
      this.#weigh(
        this.#all
          .filter((one) => one.index < crash.index && doerOf(one) === crash.host && one.kind !== 'crash' && one.kind !== 'aftermath')
          .slice(-LATEST_MAX),
        WEIGHT.aftermath,
      );
    const trouble = distinct(this.#all.filter(isTrouble), 'last');
    this.#weigh(
      trouble.slice(-LATEST_MAX),
      this.loops !== undefined ? WEIGHT.progress : this.hits.length > 0 ? WEIGHT.context : WEIGHT.error,
    );
    this.#weigh(this.#all.filter(({ kind, host }) => kind === 'other' && host !== '').slice(-PARTS_MAX), WEIGHT.context);
    if (this.loops === undefined) return;
    const working = this.#working();
    const waits = new Map((this.happenings.trace.at(-1)?.observed?.awaiting ?? []).toReversed().map((one) => [one.node, one.sinceMicros]));
    for (const [node, sinceMicros] of [...waits].slice(0, STRIKES_MAX)) {
      const sent = working.filter((one) => one.at >= sinceMicros && one.peer === node && dataOf(one).length > 0);
      this.#weigh(sent.slice(-LATEST_MAX), WEIGHT.progress);
    }
    this.#weigh(
      lostSubscriptions(this.#all).map(({ subscribed }) => subscribed),
      WEIGHT.progress,
    );
    this.#weigh(working.filter(({ writes }) => writes.length > 0).slice(-2), WEIGHT.progress);
    this.#weigh([working.at(-1), working.findLast((one) => one.kind === 'output' && !isTrouble(one))], WEIGHT.progress);
    for (const { statements } of this.bars.filter(({ to }) => to === -1)) this.#weigh(statements.slice(-LATEST_MAX), WEIGHT.progress);
  }
}

/** The names that a message may contain. A name can have punctuation of its own, as `user:1` and `data.json` do. */
export function wordsOf(message: string): ReadonlySet<string> {
  const words = message.split(/[\s"'`,;()]+/).flatMap((word) => [word, ...word.split(/[=[\]{}<>]/)]);
  return new Set(words.flatMap((word) => [word, word.replace(/[.:!?]{1,3}$/, '')]));
}
