/**
 * One rule for the time of calls to generated actors: while no fault is active, a call waits only for the work of its actor, its own or that of
 * the calls before it. Code explains the time that it waits, within its time limit. Everything that the runtime does in between is a bounded
 * number of messages, and a pause after a rejection.
 */
import { type Checker, type Invariant, type Knobs, violationAt, type ViolationDetails } from '../../../src/core/invariant.js';
import type { Micros, NodeId } from '../../../src/core/ports.js';
import { SECOND } from '../../../src/core/time.js';
import type { TraceEvent } from '../../../src/core/trace.js';
import { limits, RETRY_PAUSE, TURN_WAIT_MICROS } from '../../../src/kelpie/tuning.js';
import { endsProcess, isSameProcess } from '../../shared/processes.js';
import { recoveryMicros } from '../../shared/recovery-time.js';
import { DEADLINE_MICROS } from './model.js';
import { type AnyBody, anyBodyOf } from './program-events.js';
import { type Cause, DISTURBANCES } from '../../shared/causes.js';
import { MESSAGE_MICROS_MAX, Truth, TRUTH_TYPES } from '../../shared/truth.js';

/** In a row: a release and an activation, each behind four other transactions of its node, and the forwards of the call. */
const MESSAGES = 140;
/** Deadlines are rounded up to 10 ms, and the database commits in batches. */
const SLACK_MICROS: Micros = 50_000;
/** The longest pause of a caller after a retriable error, and of a transaction after a conflict. */
const PAUSE_MICROS: Micros = Math.max(RETRY_PAUSE.max, SECOND);
/** A node that has just started runs no reminder before it has read their clock three times, at most a second apart. */
const KNOWING_THE_TIME_MICROS: Micros = 4 * SECOND;
/** Kelpie's defaults, for scenarios that do not draw these settings. */
const DEFAULTS = { invocationMicros: limits.INVOCATION_MICROS_MAX, drainMicros: 10 * SECOND, migrationStepMicros: 5 * SECOND } as const;
/** A call is not started again for these without a fault, so they explain no pause. */
const STORE_FAILURES: ReadonlySet<string> = new Set(['transaction-conflict', 'store-unavailable', 'commit-unknown']);

/** In a rollout, clients keep calling nodes that are down, and wait for their timeout. */
const ALLOWED: readonly Cause[] = [...DISTURBANCES, 'rollout'];

interface RunTime {
  until: Micros;
  readonly limitAt: Micros;
  hasLeftSteps?: boolean;
}

interface ActorTime {
  /** The calls that wait for it, by name. */
  readonly calls: Map<string, { readonly event: TraceEvent; readonly sentAt: Micros; readonly deadlineAt: Micros }>;
  /** Until when each run explains the time, and when it must have been given up. */
  readonly runs: Map<string, RunTime>;
  /** Until when its last progress does. */
  until: Micros;
  progress: number;
  /** The calls of a repeat are sent only when the records of earlier runs have ended. */
  recordsUntil?: Micros;
  isCalledByRepeat?: boolean;
  /** The run whose code has ended, until its task does. */
  ended?: RunTime | undefined;
  /** For each node, the end of the last owner that it has missed. */
  readonly losses: Map<NodeId, TraceEvent>;
  /** The nodes that could not release it. */
  readonly unreleasedBy: Set<NodeId>;
  /** The process to which it is moving. */
  target?: { readonly node: NodeId; hasExited: boolean } | undefined;
}

class CallsTakeTheirTimeChecker implements Checker {
  comparisons = 0;
  readonly #settings: Readonly<Record<keyof typeof DEFAULTS, Micros>>;
  readonly #messageMicros: Micros;
  readonly #stepMicros: Micros;
  readonly #recoveryMicros: Micros;
  readonly #actors = new Map<string, ActorTime>();
  /** The actor of each run that repeats an earlier one. */
  readonly #repeats = new Map<string, ActorTime>();
  readonly #truth = new Truth();
  /** Nothing is judged before then. Nodes start during the setup. */
  #quietSince: Micros = Number.POSITIVE_INFINITY;
  #pauseUntil: Micros = 0;
  #takeoverUntil: Micros = 0;
  #term = 0;
  /** By client and node. */
  readonly #lastAttempts = new Map<string, TraceEvent>();

  constructor(knobs: Knobs, messageMicros: Micros) {
    this.#settings = { ...DEFAULTS, ...knobs };
    this.#messageMicros = messageMicros;
    this.#stepMicros = MESSAGES * messageMicros + SLACK_MICROS;
    this.#recoveryMicros = recoveryMicros(knobs);
  }

  observe(event: TraceEvent): ViolationDetails | undefined {
    const body = anyBodyOf(event);
    if (!('actor' in body) || typeof body.actor !== 'string' || body.type.startsWith('lease.')) return this.#ofWorld(event, body);
    if (body.type === 'program.send')
      this.#actors.getOrInsertComputed(body.actor, () => ({
        calls: new Map(),
        runs: new Map(),
        losses: new Map(),
        unreleasedBy: new Set(),
        until: 0,
        progress: -1,
      }));
    const time = this.#actors.get(body.actor);
    if (time === undefined) return undefined;
    const violation = this.#judge(event, body.actor, time);
    this.#note(event, body, time);
    return violation;
  }

  #ofWorld(event: TraceEvent, body: AnyBody): undefined {
    if (body.type === 'database') {
      if (body.outcome !== 'committed') this.#pause(event);
    }
    // A failover begins only after a takeover, which waits for a lease. A new primary that inherits one watches the leases from scratch.
    const inheritsFailover = body.type === 'primary.view' && body.term > this.#term && body.failovers.length > 0;
    if (body.type === 'primary.view') this.#term = Math.max(this.#term, body.term);
    if (body.type === 'primary.takeover' || inheritsFailover) this.#takeoverUntil = event.at + this.#recoveryMicros;
    if (body.type === 'client.attempt') {
      this.#lastAttempts.set(`${event.node} ${body.to}`, event);
      if (this.#truth.stateOf(body.to) === 'down') this.#forgetCallsOf(event.node);
      // A node that is still starting rejects the call without an event.
      if (event.at - this.#truth.untilMicros(['start'], body.to) <= this.#stepMicros) this.#pause(event);
    }
    if (body.type === 'exit') {
      for (const time of this.#actors.values()) {
        if (time.target?.node !== event.node) continue;
        time.target.hasExited = true;
        time.until = Math.max(time.until, event.at + this.#settings.migrationStepMicros + this.#stepMicros);
      }
      for (const [key, { node, at }] of this.#lastAttempts)
        if (key === `${node} ${event.node}` && event.at - at <= this.#messageMicros) this.#forgetCallsOf(node);
    }
    if (!this.#truth.observe(event)) return;
    const { chaos = Number.POSITIVE_INFINITY } = this.#truth.phases;
    const heal = this.#truth.healedMicros(ALLOWED) ?? Number.POSITIVE_INFINITY;
    this.#quietSince = this.#truth.had(ALLOWED) ? Math.max(heal, this.#truth.untilMicros(ALLOWED)) + this.#recoveryMicros : chaos;
    if (!endsProcess(event)) return;
    // Any caller may have died with a killed process, and nobody gets the responses to one that has ended.
    for (const { calls } of this.#actors.values())
      for (const [name, call] of calls) if (body.type === 'kill' || isSameProcess(call.event, event)) calls.delete(name);
  }

  #pause({ at }: TraceEvent): void {
    this.#pauseUntil = at + PAUSE_MICROS + this.#stepMicros;
  }

  /** A client that tries a node that has stopped gets no response, and waits for the time of the attempt. */
  #forgetCallsOf(client: NodeId): void {
    for (const { calls } of this.#actors.values()) for (const [name, { event }] of calls) if (event.node === client) calls.delete(name);
  }

  #note(event: TraceEvent, body: AnyBody, time: ActorTime): void {
    const { invocationMicros, drainMicros } = this.#settings;
    const progress = (pauseMicros: Micros = 0): void => {
      time.until = Math.max(time.until, event.at + pauseMicros + this.#stepMicros);
      time.progress = event.index;
    };
    const run = 'run' in body && typeof body.run === 'string' ? time.runs.get(body.run) : undefined;
    switch (body.type) {
      case 'program.send': {
        time.isCalledByRepeat ||= this.#repeats.has(body.by);
        const sentAt = Math.max(event.at, this.#repeats.get(body.by)?.recordsUntil ?? 0);
        return void time.calls.set(body.send, { event, sentAt, deadlineAt: event.at + (body.call.deadlineMicros ?? DEADLINE_MICROS) });
      }
      case 'program.receive':
        return void time.calls.delete(body.send);
      case 'program.begin':
        time.ended = undefined;
        if (body.repeats !== undefined) this.#repeats.set(body.run, time);
        time.runs.set(body.run, { until: 0, limitAt: event.at + invocationMicros + drainMicros });
        return progress();
      case 'program.wait':
        if (run !== undefined) run.until = Math.min(run.limitAt, event.at + (body.micros ?? Number.POSITIVE_INFINITY)) + this.#stepMicros;
        return;
      case 'program.work':
        time.recordsUntil = Math.max(time.recordsUntil ?? 0, event.at + (body.micros ?? 0));
        // A deactivation waits for the function of a record, even after its run.
        return progress(body.micros);
      case 'program.step':
      case 'program.end':
        // The commit waits for a step that the code has started and does not await.
        if (body.type === 'program.step' && body.seen === 'started') time.until = Math.max(time.until, run?.until ?? 0);
        if (run !== undefined) run.hasLeftSteps ||= body.type === 'program.step' && body.seen === 'started';
        if (run !== undefined) run.until = body.type === 'program.end' && run.hasLeftSteps === true ? run.limitAt : 0;
        if (body.type === 'program.end') time.ended = run;
        return progress();
      case 'call.start':
        // Before it ends, a repeat asks whether an open call that it has left out has had an effect.
        if (time.ended !== undefined) Object.assign(time.ended, { hasLeftSteps: true, until: time.ended.limitAt });
        return;
      case 'invoke.start': {
        const knowsTimeAt = this.#truth.untilMicros(['start'], event.node) + KNOWING_THE_TIME_MICROS;
        return body.operation === 'onReminder' && knowsTimeAt > event.at ? progress(knowsTimeAt - event.at) : undefined;
      }
      case 'operation.interrupt':
        return progress(body.pauseMicros);
      case 'rollback':
        // A repeat sends a new call as a read. If that would write, it first waits for a missing read, and then for a missing effect.
        return body.reason === 'would-write' && time.isCalledByRepeat === true ? progress(2 * TURN_WAIT_MICROS) : undefined;
      case 'request.answer':
        // A call can time out in the mailbox, where no run ends for it.
        return body.outcome === 'timeout' ? progress(PAUSE_MICROS) : undefined;
      case 'request.duplicate':
        return body.how === 'stored' ? progress() : undefined;
      case 'invoke.end':
        time.ended = undefined;
        for (const one of time.runs.values())
          if (one.hasLeftSteps === true && body.codeRuns !== true) one.until = Math.min(one.until, event.at + this.#stepMicros);
        return STORE_FAILURES.has(body.outcome) ? undefined : progress(body.outcome === 'ok' ? 0 : PAUSE_MICROS);
      case 'forward': {
        // Without a failover, each node begins to watch the lease of a lost owner only when one of its calls needs the actor.
        const change = this.#truth.lastChangeOf(body.to);
        const isLost = change?.body.type === 'kill' || (change?.body.type === 'exit' && time.unreleasedBy.has(body.to));
        if (!isLost || change === time.losses.get(event.node)) return undefined;
        time.losses.set(event.node, change);
        return progress(this.#recoveryMicros);
      }
      case 'claim.release-fail':
        return void time.unreleasedBy.add(event.node);
      case 'migrate.prepare':
        time.target = { node: body.to, hasExited: false };
        return undefined;
      case 'deactivate.done':
        // The source waits in vain for a target that has stopped.
        return progress(time.target?.hasExited === true ? this.#settings.migrationStepMicros : 0);
      case 'activate.load':
        time.target = undefined;
        return progress();
      case 'request.refuse':
      case 'activate.fail':
        return progress(PAUSE_MICROS);
      default:
        return progress();
    }
  }

  #judge(event: TraceEvent, actor: string, time: ActorTime): ViolationDetails | undefined {
    const shared = Math.max(this.#quietSince + this.#stepMicros, this.#pauseUntil, this.#takeoverUntil);
    if (event.at <= shared) return undefined;
    const busyUntil = Math.max(time.until, ...[...time.runs.values()].map(({ until }) => until));
    for (const [name, { event: sent, sentAt, deadlineAt }] of time.calls) {
      const explainedUntil = Math.max(shared, sentAt + this.#stepMicros, Math.min(busyUntil, deadlineAt + this.#stepMicros));
      this.comparisons++;
      if (event.at <= explainedUntil) continue;
      const cause = event.at > busyUntil ? `in which ${actor} did no work` : 'after its deadline';
      const expected = `call ${name} to ${actor} takes no longer than its own work and its queue explain`;
      const seen = `it has waited ${event.at - sent.at} us, including ${event.at - explainedUntil} us without a fault ${cause}`;
      return violationAt(event, expected, seen, undefined, [sent.index, time.progress]);
    }
    return undefined;
  }
}

export const callsTakeTheirTime: Invariant<AnyBody> = {
  id: 'calls-take-their-time',
  statement: 'While no fault is active, a call to a generated actor takes no longer than its own work and its queue explain.',
  kind: 'always',
  eventTypes: [
    ...TRUTH_TYPES,
    ...([
      'client.attempt',
      'database',
      'request.refuse',
      'activate.load',
      'activate.fail',
      'deactivate.done',
      'invoke.start',
      'invoke.end',
    ] as const),
    'call.start',
    'forward',
    'kv.read',
    'rollback',
    'claim.release-fail',
    'operation.interrupt',
    'request.answer',
    'request.duplicate',
    'migrate.prepare',
    'primary.takeover',
    'primary.view',
    ...(['program.send', 'program.receive', 'program.begin', 'program.wait', 'program.work', 'program.step', 'program.end'] as const),
  ],
  start: (knobs = {}, messageMicros = Number.POSITIVE_INFINITY) =>
    // Where messages are slower, transactions run out of time without a fault.
    messageMicros > MESSAGE_MICROS_MAX ? { observe: () => undefined, comparisons: 0 } : new CallsTakeTheirTimeChecker(knobs, messageMicros),
};
