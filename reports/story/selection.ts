/**
 * Weighs the happenings of a failing run by how they are connected with the failure. The faults that it needs and the crashes count for every
 * run. The rest follows what the failure names: a value of a workload, the subjects of its events, or else the data that its check has read.
 */
import type { Micros } from '../../src/core/ports.js';
import type { Run, Violation } from '../../src/core/run.js';
import type { TraceEvent } from '../../src/core/trace.js';
import { isOfSimulation } from '../../src/core/scenario-mode.js';
import { type FaultStart, hasFired } from '../fault-starts.js';
import {
  dataOf,
  distinct,
  doerOf,
  fieldOf,
  type Happening,
  Happenings,
  hasStatus5xx,
  isTrouble,
  patternOf,
  wordsOf,
} from './happenings.js';
import { type Endless, endlessWork, eventsOf } from './endless.js';
import { barsOf, type InFlight, inFlightAt, partsOf, type Transaction } from './in-flight.js';
import { Nearest } from './nearest.js';
import { latestSteps } from './one-process.js';
import { type Operation, operationsOf, workOf } from './operations.js';
import { actorOf, type Race, racesOn } from './races.js';
import { isStall, type Loops, loopsOf } from './stall.js';
import { Subjects } from './subjects.js';
import { Trail } from './trail.js';
import { weighTrail } from './trail-weights.js';
import { type Unfinished, unfinishedWork } from './unfinished.js';
import { LINES, WEIGHT, Weights } from './weights.js';

const [STRIKES_MAX, DATA_MAX, PARTS_MAX, LATEST_MAX, CAUSES_MAX] = [4, 3, 6, 3, 400];
const RELATED_MAX = 40;
/** A word with letters and digits. */
const ID = /^(?=.*[a-z])(?=.*\d)[\w-]+$/i;
/** Operations on files that can destroy data. */
const DISCARDS: ReadonlySet<string | undefined> = new Set(['rename', 'truncate', 'remove']);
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

/** Whether the failure is a check of a simulation, or its end. Others come with subjects or witnesses, which say where to begin. */
export const isOfTraffic = ({ case: run, violations: [violation] }: Run, trace: readonly TraceEvent[]): boolean =>
  trace.length > 0 &&
  isOfSimulation(run) &&
  (violation === undefined || trace[violation.event]?.body.type === 'check.failed') &&
  !trace.some(({ meaning }) => meaning?.subject !== undefined);

export class Selection {
  readonly happenings: Happenings;
  readonly hasSubjects: boolean;
  readonly bars: readonly Transaction[];
  readonly failure: Happening | undefined;
  readonly hits: readonly Hit[];
  /** The data that the failure concerns. */
  readonly data: readonly string[];
  readonly races: readonly Race[];
  /** Only of a run that got stuck. */
  readonly loops: Loops | undefined;
  /** Only of a workload that has lost or repeated a value. */
  readonly trail: Trail | undefined;
  /** The operations of a workload that contradict each other. */
  readonly witnesses: readonly Operation[];
  /** Only of a run with subjects that did not converge. */
  readonly unfinished: readonly Unfinished[];
  readonly endless: readonly Endless[];
  readonly nearest: Nearest;
  /** Messages that contain an id of the failure beyond what their line shows. */
  readonly hiddenIds = new Map<Happening, string>();
  readonly weights = new Weights();
  readonly #all: readonly Happening[];

  constructor(run: Run, trace: readonly TraceEvent[], known: Known = {}) {
    const happenings = new Happenings(trace);
    const [violation] = run.violations;
    const hasSubjects = !isOfTraffic(run, trace);
    const shown = trace[violation?.event ?? -1];
    const crash = run.verdict === 'crash' ? happenings.all.findLast(({ kind }) => kind === 'crash') : undefined;
    this.happenings = happenings;
    this.hasSubjects = hasSubjects;
    this.bars = barsOf(happenings);
    this.failure = shown === undefined ? crash : happenings.of(shown);
    this.#all = happenings.all.filter(({ index }) => index <= (this.failure?.index ?? Infinity));
    const operations = operationsOf(happenings);
    this.loops = isStall(run) && !hasSubjects ? loopsOf(this.#all, run.simMicros, operations) : undefined;
    const hits = this.#hits(run, known, hasSubjects);
    const trail = this.#trail(violation, operations, hits[0]?.line.at ?? 0);
    this.hits = trail === undefined ? hits : hits.map((hit) => interrupting(hit, trail.steps));
    this.trail = trail;
    this.witnesses = this.trail === undefined ? witnessesOf(violation, operations) : [...this.trail.updates, ...this.trail.reads];
    const isGuessing = !hasSubjects && this.trail === undefined;
    const checked = (this.failure?.event.observed?.checked ?? []).filter((name) => !CATALOGUE.test(name));
    const nearest = isGuessing ? this.#observation() : undefined;
    // The write that happens to precede a check says nothing about what that has read.
    const observation = checked.length > 0 && nearest?.kind === 'access' && nearest.writes.length > 0 ? undefined : nearest;
    const message = violation?.seen ?? run.reason ?? '';
    this.data = isGuessing ? this.#data(checked, observation, message) : [];
    this.races = this.loops === undefined ? this.data.flatMap((data) => racesOn(data, this.#all)) : [];

    const step = this.#all.findLast(({ event }) => event.meaning?.traits.includes('begins-step') === true);
    this.weights.firstIndex = step?.index ?? 0;
    this.#weigh([step, this.failure], WEIGHT.failure);
    this.nearest = new Nearest(happenings, this.loops === undefined ? this.failure : undefined);
    this.weights.weighAlone([...this.nearest.causes, ...this.#lastWrites()], WEIGHT.nearest);
    for (const hit of this.hits) this.#weighFault(hit);
    const crashes = this.#all.filter(({ kind, host }) => kind === 'crash' && host !== '');
    this.#weigh(distinct(crashes, 'last').slice(-LATEST_MAX), WEIGHT.crash);
    this.#weigh(this.#changesOfVersion(trace).slice(-STRIKES_MAX), WEIGHT.crash);
    for (const operation of this.witnesses) this.#weighOperation(operation);
    const isUnfinished = hasSubjects && violation === undefined && run.pending.length > 0;
    this.unfinished = isUnfinished ? unfinishedWork(run, trace) : [];
    this.endless = isUnfinished ? endlessWork(trace) : [];
    this.#weigh(
      this.endless.flatMap(eventsOf).map((event) => happenings.of(event)),
      WEIGHT.progress,
    );
    if (this.endless.length > 0)
      this.#weigh(
        this.unfinished.map(({ begin }) => happenings.of(begin)),
        WEIGHT.progress,
      );
    else if (hasSubjects) new Subjects(run, trace, this.unfinished, step?.index).weigh(this.weights, happenings);
    else this.#weigh(this.#working().slice(-RELATED_MAX), WEIGHT.related);
    if (this.trail !== undefined) weighTrail(this.trail, this.weights, this.#all, run.faults);
    if (!isGuessing) return;
    this.#weigh([observation], this.witnesses.length === 0 ? WEIGHT.observation : WEIGHT.context);
    for (const hit of this.hits) this.#weighInterrupted(hit);
    this.#weighNamed(message);
    this.#weighRaces();
    this.#weighData();
    this.#weighTrouble();
    const steps = happenings.steps.filter(({ index }) => index <= (this.failure?.index ?? Infinity));
    this.#weigh(latestSteps(steps), this.loops === undefined ? WEIGHT.error - 1 : WEIGHT.context);
    if (this.mainRaces.length === 0) this.#weigh(distinct(this.#working().slice(-LINES.min), 'last'), WEIGHT.recent);
  }

  /** In the order of the run. */
  chosen(): readonly Happening[] {
    return this.weights.chosen();
  }

  #weigh(some: readonly (Happening | undefined)[], weight: number): void {
    this.weights.weigh(some, weight);
  }

  /** Of the data that the failure names. */
  #lastWrites(): readonly Happening[] {
    const [named] = this.data;
    const isWrite = (one: Happening): boolean => one.writes.includes(named ?? '') && one.note?.kind !== 'sync';
    return [this.#all.findLast(isWrite), this.trail?.steps.findLast(({ writes }) => writes.length > 0)].flatMap((one) => one ?? []);
  }

  /** With what another host has last learned or decided about the changed one. */
  #changesOfVersion(trace: readonly TraceEvent[]): readonly Happening[] {
    const versions = new Map<string, unknown>();
    const changes: Happening[] = [];
    for (const event of trace) {
      if (event.body.type !== 'boot' || event.index > (this.failure?.index ?? Infinity)) continue;
      const version = fieldOf(event, 'version');
      if (versions.has(event.node) && versions.get(event.node) !== version) changes.push(this.happenings.of(event));
      versions.set(event.node, version);
    }
    const isAbout = (host: string, { node, meaning }: TraceEvent): boolean => node !== host && meaning?.host === host;
    const news = changes.flatMap(({ host }) => trace.slice(0, this.failure?.event.index).findLast((event) => isAbout(host, event)) ?? []);
    return [...news.map((event) => this.happenings.of(event)), ...changes];
  }

  /** Of several wrong values, the one that was written nearest to the first fault that matters. */
  #trail(violation: Violation | undefined, operations: readonly Operation[], faultAt: Micros): Trail | undefined {
    const trails = (violation?.wrongValues ?? []).map((wrong) => new Trail(wrong, operations, this.happenings, this.#all));
    const distanceOf = ({ updates: [first] }: Trail): number => Math.abs((first?.call.at ?? 0) - faultAt);
    return trails.sort((a, b) => distanceOf(a) - distanceOf(b))[0];
  }

  #weighOperation(operation: Operation): void {
    this.#weigh([operation.result ?? operation.call], WEIGHT.progress);
    this.#weigh(workOf(operation, this.happenings).slice(0, PARTS_MAX), WEIGHT.retry);
  }

  /** What programs do, without what they only repeat. */
  #working(): readonly Happening[] {
    return (this.loops?.progress ?? this.#all).filter(
      ({ kind }) => kind !== 'fault' && kind !== 'strike' && kind !== 'aftermath' && kind !== 'response',
    );
  }

  #hits({ faults }: Run, { needed, partsAt }: Known, hasSubjects: boolean): readonly Hit[] {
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
    const fired = this.#all.filter(({ kind, event }) => kind === 'fault' && hasFired(faults, event.body as FaultStart));
    const areFew = fired.length <= STRIKES_MAX;
    // Subjects lead to the kills and pauses of their own hosts.
    if (hasSubjects)
      return fired
        .filter((one) => needed?.includes(labelOf(one) ?? '') ?? areFew)
        .slice(-STRIKES_MAX)
        .map((one) => hitOf(one, one));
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
    for (const fault of fired.filter((one) => !struck.has(one))) {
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

  #data(checked: readonly string[], observation: Happening | undefined, message: string): readonly string[] {
    const touched = new Set(this.#all.flatMap(dataOf));
    const words = wordsOf(message);
    const named = [...touched].filter((name) => !name.startsWith('URL') && words.has(name.replace(/^(?:file [^:]*:(?:app\/)?|\S+ )/, '')));
    const interrupted = this.hits.flatMap(({ inFlight: { requests, transactions, unsynced } }) => [
      ...requests.flatMap((request) => partsOf(request, this.#all)),
      ...transactions.flatMap(({ statements }) => statements),
      ...unsynced,
    ]);
    const written = interrupted.flatMap(({ writes }) => writes);
    const all = [
      ...checked.filter((name) => touched.has(name)),
      ...(observation === undefined ? [] : dataOf(observation)),
      ...named,
      ...written,
    ];
    return [...new Set(all)].filter((name) => !CATALOGUE.test(name) && !name.startsWith('names ')).slice(0, DATA_MAX);
  }

  #weighRequest(request: Happening, weight: number, around = Infinity): void {
    const parts = partsOf(request, this.#all);
    this.#weigh([request, ...parts.filter(({ index }) => index < around).slice(-PARTS_MAX)], weight);
    this.#weigh(parts.filter(({ index }) => index > around).slice(0, LATEST_MAX), weight - 1);
  }

  /** What its host does until the next strike. */
  #after(strike: Happening): readonly Happening[] {
    const later = this.#all.filter(({ index }) => index > strike.index);
    const ends = later.findIndex(({ kind, host }) => kind === 'strike' && host === strike.host);
    return later.slice(0, ends === -1 ? undefined : ends).filter((one) => one.host === strike.host || doerOf(one) === strike.host);
  }

  #weighFault({ line, strike }: Hit): void {
    if (this.trail === undefined) this.#weigh([line], WEIGHT.fault);
    else this.weights.weighAlone([line], WEIGHT.fault);
    this.#weigh(
      this.#after(strike)
        .filter(({ kind }) => kind === 'aftermath')
        .slice(0, 2),
      WEIGHT.aftermath,
    );
  }

  #weighInterrupted({ strike, inFlight: { requests, unsynced } }: Hit): void {
    const later = this.#all.filter(({ index }) => index > strike.index);
    const own = this.#after(strike);
    this.#weigh(distinct(later.filter(isTrouble), 'first').slice(0, 2), WEIGHT.error + 1);
    for (const request of requests.slice(-LATEST_MAX)) {
      // A request that was only delayed says less than one that was cut short.
      const isCut =
        request.result === undefined || isTrouble(request) || later.some((one) => one.within === request && one.kind === 'error');
      this.#weighRequest(request, isCut ? WEIGHT.inFlight : WEIGHT.write, strike.index);
      if (!isCut) continue;
      const retries = later.filter((one) => one.kind === 'request' && one.host === request.host && one.request === request.request);
      const retry = retries.find((one) => one.result !== undefined && !hasStatus5xx(one)) ?? retries.at(-1);
      if (retry !== undefined) this.#weighRequest(retry, WEIGHT.observation);
    }
    for (const write of unsynced.slice(-LATEST_MAX)) this.#weigh([write, ...this.#discardsAfter(write, strike)], WEIGHT.inFlight);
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

  /** A program that takes a write for durable goes on to give up the older copy of its data. */
  #discardsAfter(write: Happening, strike: Happening): readonly Happening[] {
    const between = this.#all.filter(({ host, index }) => host === write.host && index > write.index && index < strike.index);
    return between.filter(({ note, writes }) => DISCARDS.has(note?.operation) && writes.length > 0).slice(0, 2);
  }

  /** The steps that contain an id that the failure names, such as `order-7`. */
  #weighNamed(message: string): void {
    const hosts = new Set(this.happenings.trace.map(({ node }) => node));
    const ids = [...wordsOf(message)].filter((word) => ID.test(word) && !hosts.has(word));
    const changes = this.#all.filter((one) => one.kind === 'output' || one.kind === 'message' || one.writes.length > 0);
    for (const id of ids.length <= DATA_MAX ? ids : []) {
      const has = (text = ''): boolean => text.includes(id) && wordsOf(text).has(id);
      const found = changes.filter((one) => has(one.words) || (one.kind === 'message' && has(one.event.observed?.uncut)));
      for (const one of found) if (!has(one.words)) this.hiddenIds.set(one, id);
      const steps = distinct(found, 'first');
      this.#weigh([...steps.slice(0, 2), ...steps.slice(-LATEST_MAX)], WEIGHT.write);
    }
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
      this.#weigh([read, other, write, theirs], weight);
      if (write.within !== undefined) this.#weighRequest(write.within, WEIGHT.write, write.index);
      // A write takes effect with its transaction.
      const commits = this.bars.filter(({ kind, statements }) => kind === 'transaction' && statements.includes(other));
      this.#weigh(
        commits.map(({ statements }) => statements.at(-1)),
        WEIGHT.error,
      );
    }
  }

  /** A long history of the data is shown only if nothing else explains the failure. */
  #weighData(): void {
    const touches = (names: readonly string[]): boolean => names.some((name) => this.data.includes(name));
    const writes = this.#all.filter((one) => touches(one.writes));
    const isExplained = this.mainRaces.length > 0 || this.hits.some(({ inFlight }) => inFlight.requests.length > 0);
    if (this.loops !== undefined) return this.#weigh(distinct(writes, 'last').slice(-2), WEIGHT.write);
    const shown = writes.length <= PARTS_MAX || !isExplained ? writes.slice(-2 * PARTS_MAX) : [];
    this.#weigh(shown, WEIGHT.write);
    const reads = this.#all.filter((one) => touches(one.reads));
    if (!isExplained) this.#weigh(reads.slice(-PARTS_MAX), WEIGHT.write - 2);
  }

  /** No error is left out, but each kind is shown once. */
  #weighTrouble(): void {
    const trouble = distinct(this.#all.filter(isTrouble), 'last');
    const closings = this.#all.filter(({ kind }) => kind === 'closing');
    this.#weigh(distinct(closings, 'last').slice(-2), this.loops === undefined ? WEIGHT.recent : WEIGHT.error);
    this.#weigh(
      trouble.slice(-LATEST_MAX),
      this.loops !== undefined ? WEIGHT.progress : this.hits.length > 0 ? WEIGHT.context : WEIGHT.error,
    );
    this.#weigh(this.#all.filter(({ kind, host }) => kind === 'other' && host !== '').slice(-PARTS_MAX), WEIGHT.context);
    if (this.loops === undefined) return;
    const working = this.#working();
    this.#weigh(working.filter(({ writes }) => writes.length > 0).slice(-2), WEIGHT.progress);
    this.#weigh([working.at(-1), working.findLast((one) => one.kind === 'output' && !isTrouble(one))], WEIGHT.progress);
    for (const { statements } of this.bars.filter(({ to }) => to === -1)) this.#weigh(statements.slice(-LATEST_MAX), WEIGHT.progress);
  }
}

/** The hit with only these of its requests. */
const interrupting = (hit: Hit, steps: readonly Happening[]): Hit => ({
  ...hit,
  inFlight: { ...hit.inFlight, requests: hit.inFlight.requests.filter((request) => steps.includes(request)) },
});

/** The operations of the history's evidence: the one that fits nowhere, and the last ones before it. */
function witnessesOf(violation: Violation | undefined, operations: readonly Operation[]): readonly Operation[] {
  const { operations: drawn = [], stuck = drawn.length - 1 } = violation?.history ?? {};
  const ordered = drawn.filter(({ place }) => place !== undefined).sort((a, b) => (a.place ?? 0) - (b.place ?? 0));
  const positions = [...ordered.slice(-STRIKES_MAX), drawn[stuck]].map((one) => one?.begin);
  return operations.filter(({ position }) => position !== undefined && positions.includes(position));
}
