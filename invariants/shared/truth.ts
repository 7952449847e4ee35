/**
 * What has happened to a cluster: which processes run, and until when each cause of `causes.ts` was at work. Only
 * `cluster-down`, `unreleased` and lost leases rest on events of the runtime. A fault counts for all hosts, since its events do not name them.
 */
import { impactIn } from '../../src/core/fault-impact.js';
import type { Micros, NodeId } from '../../src/core/ports.js';
import type { TraceEvent } from '../../src/core/trace.js';
import { bodyOf } from '../../src/kelpie/events/kelpie-events.js';
import { type Aftermaths, type Cause, causesOfFault, causesOfPoint, causesOfTrouble } from './causes.js';
import { PerProcess, PROCESS_ENDS } from './processes.js';

export const TRUTH_TYPES = [
  ...(['fault', 'phase', 'choice', 'skip', 'boot', ...PROCESS_ENDS, 'stop', 'pause', 'resume'] as const),
  ...(['node.register', 'node.stop', 'node.leave', 'lease.expire-local', 'lease.lost', 'trouble.begin', 'trouble.end'] as const),
];

/** With slower messages, transactions run out of time and are tried again. */
export const MESSAGE_MICROS_MAX: Micros = 200_000;

const ANYWHERE: NodeId = '';
const NEVER: Micros = Number.NEGATIVE_INFINITY;
const LASTS: Micros = Number.POSITIVE_INFINITY;

type ProcessState = 'running' | 'paused' | 'down';

interface Process {
  state: ProcessState;
  /** The request to stop. */
  stop?: TraceEvent | undefined;
  /** The event that gave it this state. */
  since?: TraceEvent;
  /** It has run since its first start, before which nobody knew of it. */
  isUninterrupted?: boolean;
}

/** Whether faults may begin again with this event, after a healing. */
export function beginsLaterRound(event: TraceEvent): boolean {
  const body = bodyOf(event);
  return body.type === 'phase' && body.phase === 'chaos' && (body.round ?? 1) > 1;
}

export class Truth {
  /** Messages may take long even without a fault. */
  readonly isSlow: boolean;
  /** The last time at which a process started, ended, was asked to stop, paused or continued. */
  changedMicros: Micros = NEVER;
  /** When each phase of the current round began. */
  phases: Partial<Record<string, Micros>> = {};
  /** The latest event of each fault, by its id. */
  readonly faults = new Map<string, TraceEvent>();
  /** By the label of a fault that has not ended. */
  readonly #active = new Map<string, Aftermaths>();
  readonly #causes = new Map<Cause, Map<NodeId, { readonly event: TraceEvent; readonly untilMicros: Micros }>>();
  readonly #processes = new PerProcess((): Process => ({ state: 'down' }));
  /** The process that has the name of each node. */
  readonly #nodes = new Map<NodeId, Process>();
  readonly #registered = new Set<Process>();
  /** Those that have begun in the current round. The setup counts for the first. */
  readonly #ofRound = new Set<Cause>();
  /** When the round before healed. */
  #healedBeforeMicros: Micros | undefined;
  #hasVersions = false;

  /** @param messageMicros the longest time of a message without faults, if there is one. */
  constructor(messageMicros?: Micros) {
    this.isSlow = messageMicros === undefined || messageMicros > MESSAGE_MICROS_MAX;
  }

  /** Returns whether the event is one of `TRUTH_TYPES`. */
  observe(event: TraceEvent): boolean {
    const body = bodyOf(event);
    switch (body.type) {
      case 'fault':
        this.faults.set(body.fault, event);
        if (body.action === 'begins') this.#begin(body.label, causesOfFault(impactIn(event)));
        else if (body.action === 'heals') this.#heal(body.label, event);
        break;
      case 'trouble.begin':
        this.#begin(body.label, causesOfTrouble(body.causes));
        break;
      case 'trouble.end':
        this.#heal(body.label, event);
        break;
      case 'phase':
        if (beginsLaterRound(event)) {
          this.#healedBeforeMicros = this.phases['heal'];
          this.phases = {};
          this.#ofRound.clear();
        }
        this.phases[body.phase] = event.at;
        if (body.phase === 'heal') for (const label of this.#active.keys()) this.#heal(label, event);
        break;
      case 'choice':
        for (const cause of causesOfPoint(body.site)) this.#note(cause, event);
        break;
      case 'skip':
        this.#note('wall-clock', event);
        break;
      case 'boot':
        this.#hasVersions ||= body.version !== undefined;
        this.#note('start', event);
        if (event.incarnation > 1) this.#note('restart', event);
        this.#unregister(event, this.#nodes.get(event.node));
        this.#change(event, 'running');
        break;
      case 'kill':
      case 'exit':
      case 'crash':
        if (body.type !== 'exit') this.#note(body.type, event);
        this.#change(event, 'down').stop = undefined;
        this.#unregister(event);
        break;
      case 'stop':
        this.#note('stop', event);
        if (this.#hasVersions) this.#note('rollout', event);
        this.#change(event, this.#processes.of(event).state).stop = event;
        this.#unregister(event);
        break;
      case 'pause':
      case 'resume':
        this.#change(event, body.type === 'pause' ? 'paused' : 'running');
        break;
      case 'node.stop':
        this.#unregister(event);
        break;
      case 'node.leave':
        if (body.unreleased > 0) this.#note('unreleased', event);
        break;
      case 'node.register':
        if (this.untilMicros(['cluster-down']) === LASTS) this.#note('cluster-down', event);
        this.#registered.add(this.#processes.of(event));
        break;
      case 'lease.expire-local':
      case 'lease.lost':
        this.#note(body.type, event);
        break;
      default:
        return false;
    }
    return true;
  }

  /** Until when one of these may have had an effect, on the node or anywhere. Infinite while it lasts, and negative if there was none. */
  untilMicros(causes: readonly Cause[], node = ANYWHERE): Micros {
    let until = NEVER;
    for (const cause of causes) {
      for (const active of this.#active.values()) if (active.has(cause)) return LASTS;
      for (const [where, { untilMicros }] of this.#causes.get(cause) ?? [])
        if (node === ANYWHERE || where === ANYWHERE || where === node) until = Math.max(until, untilMicros);
    }
    return until;
  }

  had(causes: readonly Cause[], node?: NodeId): boolean {
    return this.untilMicros(causes, node) !== NEVER;
  }

  hadInRound(causes: readonly Cause[]): boolean {
    return causes.some((cause) => this.#ofRound.has(cause));
  }

  /** When the healing after all of these causes began. Undefined before that. */
  healedMicros(causes: readonly Cause[]): Micros | undefined {
    return this.hadInRound(causes) ? this.phases['heal'] : this.#healedBeforeMicros;
  }

  /** The last event of a cause on the node, or of `cluster-down`. */
  latest(cause: Cause, node = ANYWHERE): TraceEvent | undefined {
    return this.#causes.get(cause)?.get(node)?.event;
  }

  /** The event, if the timers of its process have been on time since. Lost messages and a slow database do not make them late. */
  punctualSince(event: TraceEvent | undefined): TraceEvent | undefined {
    return event !== undefined && event.at > this.untilMicros(['late-timers', 'pause'], event.node) ? event : undefined;
  }

  stateOf(node: NodeId): ProcessState {
    return this.#nodes.get(node)?.state ?? 'down';
  }

  isStopping(node: NodeId): boolean {
    return this.#nodes.get(node)?.stop !== undefined;
  }

  /** The request to stop that the process of this event has had. */
  stopOf(event: TraceEvent): TraceEvent | undefined {
    return this.#processes.of(event).stop;
  }

  /** Whether its process runs and was not asked to stop. */
  serves(node: NodeId): boolean {
    return this.stateOf(node) === 'running' && !this.isStopping(node);
  }

  /** Until when the node was down, paused or stopping. Infinite while it is. */
  absentMicros(node: NodeId): Micros {
    const process = this.#nodes.get(node);
    if (process?.since === undefined || !this.serves(node)) return LASTS;
    return process.isUninterrupted === true ? NEVER : process.since.at;
  }

  lastChangeOf(node: NodeId): TraceEvent | undefined {
    return this.#nodes.get(node)?.since;
  }

  #change(since: TraceEvent, state: ProcessState): Process {
    const process = this.#processes.of(since);
    if (state === 'paused' || process.state === 'paused') this.#note('pause', since, state === 'paused' ? LASTS : since.at);
    Object.assign(process, { state, since, isUninterrupted: !this.#nodes.has(since.node) });
    if (since.incarnation >= (this.lastChangeOf(since.node)?.incarnation ?? 0)) this.#nodes.set(since.node, process);
    // Clients and the observer come and go without any effect on the cluster.
    if (since.node.startsWith('n')) this.changedMicros = since.at;
    return process;
  }

  #unregister(event: TraceEvent, process = this.#processes.of(event)): void {
    if (this.#registered.delete(process) && this.#registered.size === 0) this.#note('cluster-down', event, LASTS);
  }

  #begin(label: string, causes: Aftermaths): void {
    this.#active.set(label, causes);
    for (const cause of causes.keys()) this.#ofRound.add(cause);
  }

  /** A fault counts until the last of its delays is over. */
  #heal(label: string, event: TraceEvent): void {
    const endMicros = event.at + Number(event.details?.['delayedMicros'] ?? 0);
    for (const [cause, aftermathMicros] of this.#active.get(label) ?? []) {
      const before = this.#causes.get(cause)?.get(ANYWHERE)?.untilMicros ?? NEVER;
      this.#note(cause, event, Math.max(before, endMicros + aftermathMicros), ANYWHERE);
    }
    this.#active.delete(label);
  }

  #note(cause: Cause, event: TraceEvent, untilMicros = event.at, node = cause === 'cluster-down' ? ANYWHERE : event.node): void {
    this.#ofRound.add(cause);
    this.#causes.getOrInsertComputed(cause, () => new Map()).set(node, { event, untilMicros });
  }
}
