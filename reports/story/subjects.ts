/**
 * The rule for events that their project describes. It starts from the events that contradict each other, or from the names in unfinished work,
 * and follows their causes, their subjects or else their links. An event's score is its importance, less its distance from them.
 */
import type { NodeId } from '../../src/core/ports.js';
import type { Run } from '../../src/core/run.js';
import type { TraceEvent } from '../../src/core/trace.js';
import { hasTrait, linksOf, subjectOf } from '../meanings.js';
import { plainWords } from '../plain-events.js';
import { latestTrouble } from './errors.js';
import { type Happenings, wordsOf } from './happenings.js';
import { IMPORTANCE, importanceOf, isAtStep, isOfDevice, isPacket } from './importance.js';
import type { Unfinished } from './unfinished.js';
import { WEIGHT, type Weights } from './weights.js';
import { WRITES_MAX, writesOf } from './writes.js';

/** Of the events with a telling score. */
const CORE_MAX = 12;
const CANDIDATES_MAX = 200;
const STEPS_BACK_MAX = 60;
const LATEST_MAX = 3;
/** Of the last steps of unfinished work, and of the kinds of trouble on a host. */
const SUSPECTS_MAX = 6;
/** What an event loses by its relation to the failure. A cause loses one for each step, up to `cause`. */
const DISTANCE = { host: 6, cause: 12, subject: 8, earlier: 24 } as const;
const ACTS_ON_HOST: ReadonlySet<string> = new Set(['kill', 'crash', 'boot', 'pause', 'resume', 'stop', 'clock']);

/** What led to such an event concerns earlier calls. */
const isBeginning = (event: TraceEvent): boolean =>
  event.body.type === 'boot' || event.body.type === 'phase' || hasTrait(event, 'begins-operation', 'begins-call');
const isTelling = ({ meaning }: TraceEvent): boolean => (meaning?.importance ?? IMPORTANCE.telling) >= IMPORTANCE.telling;
const familyOf = ({ body: { type } }: TraceEvent): string | undefined => /^[^.]+\./.exec(type)?.[0];

/** The latest of the events that say the same. */
const withoutRepetitions = (events: readonly TraceEvent[]): readonly TraceEvent[] =>
  [...new Map(events.map((event) => [`${event.node} ${plainWords(event)}`, event])).values()].sort((a, b) => a.index - b.index);

/** An operation and the call below it say the same. Operations say more only where the scenario has sentences of its own for them. */
function echoesIn(events: readonly TraceEvent[]): ReadonlySet<TraceEvent> {
  const isOperation = (event: TraceEvent): boolean => hasTrait(event, 'begins-operation', 'ends-operation');
  const isCall = (event: TraceEvent): boolean => hasTrait(event, 'part-of-call');
  const speaking = new Set(events.filter((event) => isOperation(event) && event.words !== undefined).map(({ node }) => node));
  const callers = new Set(events.filter(isCall).map(({ node }) => node));
  return new Set(events.filter((event) => callers.has(event.node) && (speaking.has(event.node) ? isCall(event) : isOperation(event))));
}

export class Subjects {
  readonly #run: Run;
  readonly #trace: readonly TraceEvent[];
  /** Of the scripted step, if the run has such steps. */
  readonly #firstIndex: number;
  readonly #scores = new Map<TraceEvent, number>();
  /** Shown whatever their score is, the most important first. */
  readonly #context: TraceEvent[] = [];
  /** Likely to be the step that went wrong, whatever their importance is: the latest errors, and the last steps of unfinished work. */
  readonly #suspects: TraceEvent[] = [];
  /** The event that showed the failure, and its witnesses. None if work is unfinished. */
  #heads: readonly TraceEvent[] = [];
  /** What the hosts of the failure did last, for a story that is short. */
  #filling: readonly TraceEvent[] = [];
  #subjects: ReadonlySet<string> = new Set();

  constructor(run: Run, trace: readonly TraceEvent[], unfinished: readonly Unfinished[], firstIndex = 0) {
    const [violation] = run.violations;
    this.#firstIndex = firstIndex;
    this.#run = run;
    this.#trace = trace;
    if (violation === undefined && run.pending.length > 0) this.#followUnfinished(unfinished);
    if (this.#scores.size > 0) return;
    const end = trace.findLast(({ body }) => body.type === 'crash') ?? trace.findLast((event) => !isPacket(event));
    const last = violation === undefined ? end : trace[violation.event];
    if (last !== undefined) this.#followContradiction(last);
  }

  weigh(weights: Weights, happenings: Happenings): void {
    const weigh = (events: readonly TraceEvent[], weight: number): void =>
      weights.weigh(
        events.map((event) => happenings.of(event)),
        weight,
      );
    const scoreOf = (event: TraceEvent): number => this.#scores.get(event) ?? 0;
    const best = [...this.#scores.keys()].sort((a, b) => scoreOf(b) - scoreOf(a) || b.index - a.index).slice(0, CANDIDATES_MAX);
    const echoes = echoesIn([...best, ...this.#context, ...this.#suspects, ...this.#filling]);
    const distinct = new Set(withoutRepetitions([...best.toReversed(), ...this.#heads]));
    const candidates = best.filter((event) => distinct.has(event) && !echoes.has(event) && !this.#heads.includes(event));
    const core = candidates.filter((event) => scoreOf(event) >= IMPORTANCE.telling).slice(0, Math.max(0, CORE_MAX - this.#heads.length));
    weigh(this.#heads, WEIGHT.failure);
    weigh(
      this.#suspects.filter((event) => !echoes.has(event)),
      WEIGHT.inFlight,
    );
    weigh(core, WEIGHT.observation);
    const context = this.#context.filter((event) => !echoes.has(event));
    for (const [nth, event] of context.entries()) weigh([event], WEIGHT.error - nth / context.length);
    const filling = [...candidates.filter((event) => scoreOf(event) >= IMPORTANCE.filling), ...this.#filling.toReversed()];
    for (const [nth, event] of filling.entries()) if (!echoes.has(event)) weigh([event], WEIGHT.context - nth / filling.length);
    for (const event of best) weigh([event], WEIGHT.related + scoreOf(event) / 100);
  }

  #score(events: readonly TraceEvent[], scoreOf: (importance: number, nth: number) => number): void {
    for (const [nth, event] of events.entries()) {
      if (!isPacket(event)) this.#scores.set(event, Math.max(scoreOf(importanceOf(event), nth), this.#scores.get(event) ?? 0));
    }
  }

  #isOwn(event: TraceEvent): boolean {
    return this.#subjects.has(subjectOf(event) ?? '');
  }

  /** Back to the call or the start that began it, the nearest first. What a final check reads has no causes that explain anything. */
  #causesOf(head: TraceEvent): readonly TraceEvent[] {
    const causes: TraceEvent[] = [];
    let event = hasTrait(head, 'reads-back') ? undefined : this.#trace[head.cause];
    while (event !== undefined && causes.push(event) < STEPS_BACK_MAX) {
      const before = this.#trace[event.cause];
      event = isBeginning(event) && (before === undefined || !hasTrait(before, 'begins-operation')) ? undefined : before;
    }
    return causes;
  }

  /** The latest events of the subjects and hosts that it names, or else that the last operation without a response names. */
  #followUnfinished(unfinished: readonly Unfinished[]): void {
    const trace = this.#trace.filter((event) => !isPacket(event));
    const nameOf = (event: TraceEvent): string => subjectOf(event) ?? event.meaning?.operation ?? '';
    const named = wordsOf(this.#run.pending[0] ?? '');
    const open = unfinished[0]?.operation;
    const isInTrace = trace.some((event) => named.has(event.node) || named.has(nameOf(event)));
    const names = isInTrace ? named : wordsOf(JSON.stringify(open?.body) ?? '');
    const onHosts = trace.filter(({ node }) => names.has(node));
    const strikes = onHosts.filter(({ body }) => ACTS_ON_HOST.has(body.type) && body.type !== 'clock');
    const ofHosts = onHosts.filter((event) => nameOf(event) === '' && linksOf(event).length === 0 && !isOfDevice(event));
    const ofSubjects = trace.filter((event) => names.has(nameOf(event)) && !hasTrait(event, 'routine'));
    const own = [...ofSubjects, ...(ofHosts.length > strikes.length ? ofHosts : onHosts)].sort((a, b) => a.index - b.index);
    this.#score([...strikes.slice(-LATEST_MAX), ...own.slice(-CORE_MAX)], (importance) => importance + IMPORTANCE.telling);
    const subjects = [
      ...unfinished.slice(0, 1).flatMap(({ subject }) => subject ?? []),
      ...ofSubjects.flatMap((event) => subjectOf(event) ?? []),
    ];
    this.#subjects = new Set(subjects);
    // Work that fails each time was spoilt before its first failure.
    const working = trace.filter(({ index }) => index < (unfinished[0]?.failures[0]?.index ?? Infinity));
    const last = working.filter((event) => this.#isOwn(event) && isTelling(event));
    this.#suspects.push(...this.#trouble(working, names), ...withoutRepetitions(last).slice(-SUSPECTS_MAX));
    this.#context.push(...writesOf(this.#trace, this.#subjects).flat());
  }

  #followContradiction(last: TraceEvent): void {
    const [violation] = this.#run.violations;
    const before = this.#trace.slice(this.#firstIndex, last.index).filter((event) => !isPacket(event));
    const witnesses = (violation?.witnesses ?? []).flatMap((index) => this.#trace[index] ?? []);
    const heads = [last, ...(violation !== undefined && witnesses.length === 0 ? otherParty(before, last) : witnesses)];
    const since = Math.min(...heads.map(({ index }) => index));
    const causes = heads.map((head) => this.#causesOf(head));
    const named = heads.flatMap((head) => subjectOf(head) ?? []);
    this.#heads = heads;
    this.#subjects = new Set(
      named.length > 0
        ? named
        : causes
            .flat()
            .flatMap((event) => subjectOf(event) ?? [])
            .slice(0, 1),
    );

    const isNear = (event: TraceEvent): boolean => named.length === 0 || subjectOf(event) === undefined || this.#isOwn(event);
    for (const chain of causes) {
      for (const [steps, event] of chain.entries())
        if (subjectOf(event) === undefined || this.#isOwn(event))
          this.#score([event], (one) => one - (isBeginning(event) ? 0 : Math.min(steps, DISTANCE.cause)));
    }
    const hosts = new Set([...(violation?.nodes ?? []), ...heads.map(({ node }) => node)]);
    const links = new Set([...heads, ...this.#scores.keys()].flatMap(linksOf));
    const own = before.filter((event) => this.#isOwn(event) || (named.length === 0 && linksOf(event).some((link) => links.has(link))));
    const distanceOf = (nth: number): number => ((own[nth]?.index ?? 0) < since ? DISTANCE.earlier : DISTANCE.subject);
    this.#score(own, (importance, nth) => importance - distanceOf(nth));
    const decisions = before.filter((event) => hasTrait(event, 'about-host') && hosts.has(event.meaning?.host ?? event.node));
    if (this.#subjects.size === 0) this.#score(decisions, (importance) => importance - DISTANCE.host);
    this.#scoreWorld(before, since, hosts);
    // All of a scripted step concerns its expectation, and a system without subjects or links gives no better lead.
    const isUnlinked = this.#subjects.size === 0 && !this.#trace.some((event) => linksOf(event).length > 0);
    const telling = before.filter((event) => importanceOf(event) >= IMPORTANCE.telling).slice(-STEPS_BACK_MAX);
    if (this.#firstIndex > 0 || isUnlinked) this.#context.push(...withoutRepetitions(telling).slice(-CORE_MAX).toReversed());
    this.#context.push(...this.#surroundings(before, last), ...this.#work(before, last));
    const devices = before.filter(
      (event) => isOfDevice(event) && event.body.type !== 'service' && (event.index > since || hosts.has(event.node)),
    );
    const failed = devices.findLast((event) => importanceOf(event) >= IMPORTANCE.unusual);
    const next =
      failed && devices.find(({ node, index, body }) => index > failed.index && node === failed.node && body.type === failed.body.type);
    this.#suspects.push(...this.#trouble(before, hosts), ...[failed, next].flatMap((event) => event ?? []));
    const latest = before.filter((event) => hosts.has(event.node) && isNear(event) && importanceOf(event) > IMPORTANCE.firstStart);
    this.#filling = withoutRepetitions(latest.slice(-STEPS_BACK_MAX)).slice(-CORE_MAX);
  }

  /** Of the subjects since the first write that the story shows, each with the start of its work. Without subjects, that of the hosts. */
  #trouble(before: readonly TraceEvent[], hosts: ReadonlySet<NodeId>): readonly TraceEvent[] {
    if (this.#subjects.size === 0) {
      const latest = latestTrouble(before.filter(({ node }) => hosts.has(node)));
      return latest.filter((event) => latest.find(({ body }) => body.type === event.body.type) === event).slice(0, SUSPECTS_MAX);
    }
    const own = before.filter((event) => this.#isOwn(event));
    const since = own.filter((event) => hasTrait(event, 'changes-subject')).at(-WRITES_MAX)?.index ?? -1;
    return latestTrouble(own.filter(({ index }) => index > since))
      .slice(0, LATEST_MAX)
      .flatMap((trouble) => {
        const isStart = (event: TraceEvent): boolean =>
          event.index < trouble.index && hasTrait(event, 'begins-work') && linksOf(event).some((link) => linksOf(trouble).includes(link));
        return [trouble, own.findLast(isStart) ?? []].flat();
      });
  }

  /** What the world did to the hosts between the two halves of the contradiction, and the last time before. */
  #scoreWorld(before: readonly TraceEvent[], since: number, hosts: ReadonlySet<NodeId>): void {
    const acts = before
      .filter((event) => hosts.has(event.node) && importanceOf(event) >= IMPORTANCE.filling)
      .filter((event) => isAtStep(event) || (ACTS_ON_HOST.has(event.body.type) && !isAtStep(this.#trace[event.cause])));
    const earlier = acts.filter(({ index }) => index <= since);
    this.#score(acts.slice(earlier.length), (importance) => importance);
    const latest = new Map(earlier.filter(({ body }) => body.type !== 'clock').map((one) => [`${one.node} ${one.body.type}`, one]));
    this.#score([...latest.values()], () => IMPORTANCE.telling - 1);
  }

  #surroundings(before: readonly TraceEvent[], last: TraceEvent): readonly TraceEvent[] {
    // An invariant about something that has not happened in time names the event since which it has waited.
    const instead = this.#trace.filter((event) => event.at > last.at && this.#isOwn(event) && isTelling(event));
    const onHost = before.filter(({ node }) => node === last.node);
    const protocol = hasTrait(last, 'ends-operation', 'part-of-call', 'reads-back') ? undefined : familyOf(last);
    // What a host finds after a restart depends on what it last did to its disk.
    const killedAt = this.#subjects.size > 0 ? -1 : (onHost.findLast(({ body }) => body.type === 'kill')?.index ?? -1);
    const witnessedAt = Math.max(-1, ...(this.#run.violations[0]?.witnesses ?? []));
    return [
      before.filter(({ body }) => body.type === 'skip'),
      withoutRepetitions(instead),
      // The steps of a protocol, such as a migration, are events of one family on several hosts.
      before.filter((event) => this.#isOwn(event) && event.node !== last.node && isTelling(event) && familyOf(event) === (protocol ?? '')),
      onHost.filter(({ body, index }) => body.type === 'disk' && index > witnessedAt && index < killedAt),
    ].flatMap((events) => events.slice(-LATEST_MAX));
  }

  /** The writes behind a value, and the latest work on its subject. They explain no conflict of owners. */
  #work(before: readonly TraceEvent[], last: TraceEvent): readonly TraceEvent[] {
    if (this.#heads.some((head) => hasTrait(head, 'gains-subject', 'loses-subject', 'moves-subject'))) return [];
    const [violation] = this.#run.violations;
    const written = violation?.invariant === 'assert' ? checkedSubjects(before, last, violation.seen) : this.#subjects;
    const steps = before.filter((event) => this.#isOwn(event) && hasTrait(event, 'begins-work', 'part-of-write', 'retries'));
    return [...writesOf(this.#trace.slice(0, last.index), written).flat(), ...steps.slice(-LATEST_MAX)];
  }
}

/** Where no witness is known: the same step on the same subject by another process, or what the host did before of the same family. */
function otherParty(before: readonly TraceEvent[], last: TraceEvent): readonly TraceEvent[] {
  const subject = subjectOf(last);
  if (subject === undefined && hasTrait(last, 'reads-back')) return [];
  const party = before.findLast((event) => {
    const isSameType = event.body.type === last.body.type;
    if (subject === undefined)
      return !isSameType && event.node === last.node && familyOf(last) !== undefined && familyOf(event) === familyOf(last);
    return isSameType && subjectOf(event) === subject && (event.node !== last.node || event.incarnation !== last.incarnation);
  });
  return party === undefined ? [] : [party];
}

/** Those that the message of a failed assertion names, or else those that its host has called last. */
function checkedSubjects(before: readonly TraceEvent[], failed: TraceEvent, message: string): ReadonlySet<string> {
  const words = wordsOf(message);
  const named = before.flatMap((event) => subjectOf(event) ?? []).filter((subject) => words.has(subject));
  const calls = before.filter((event) => event.node === failed.node && hasTrait(event, 'begins-call'));
  const latestFirst = (named.length > 0 ? named : calls.flatMap((event) => subjectOf(event) ?? [])).toReversed();
  return new Set([...new Set(latestFirst)].slice(0, LATEST_MAX));
}
