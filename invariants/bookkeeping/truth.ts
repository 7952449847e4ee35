/**
 * What the simulator has really done: which processes run, and which kinds of trouble there were until when. It reads only events of the
 * simulated world, so the runtime cannot mislead it. A fault counts for all hosts, since its events do not name them.
 */
import type { Micros, NodeId } from '../../src/core/ports.js';
import { SECOND } from '../../src/core/time.js';
import type { TraceEvent } from '../../src/core/trace.js';
import type { EventBody } from '../../src/kelpie/events/kelpie-events.js';
import { MESSAGE_MICROS_MAX } from './undisturbed.js';

export const TRUTH_TYPES = ['fault', 'phase', 'choice', 'boot', 'kill', 'exit', 'crash', 'stop', 'pause', 'resume'] as const;

/** `timers`: they fire late or early. */
export type Trouble = 'network' | 'database' | 'timers' | 'disk' | 'service' | 'sandbox';

const ALL: readonly Trouble[] = ['network', 'database', 'timers', 'disk', 'service', 'sandbox'];

/** The first match counts. Faults that only end or pause processes are no trouble here, since those have events of their own. */
const TROUBLES_OF_FAULTS: readonly (readonly [fault: RegExp, troubles: readonly Trouble[]])[] = [
  [/^clock\/timer-|^schedule\/(?:yield-storm|event-loop-stall|spurious-wakeup)|^resource\/cpu-starvation/, ['timers']],
  [/^resource\/fd-exhaustion/, ['network', 'disk']],
  [/^crash\/power-loss/, ['disk']],
  [/^(?:clock|schedule|crash|resource)\//, []],
  [/^cluster\/replication-lag|^database\//, ['database']],
  [/^service\/|^cluster\/(?:agent-busy|agent-not-found|loop-panic)/, ['service']],
  [/^(?:network|cluster)\//, ['network']],
  [/^disk\//, ['disk']],
  [/^sandbox\//, ['sandbox']],
];

/** A fault may have delayed an operation by 6 s just before it ended, and a stream retransmits for as long. */
const AFTERMATH_MICROS: Micros = 8 * SECOND;
/** These hold a message back for up to 20 s, and with it all later ones of its stream. */
const HOLDS_BACK = /^network\/(?:tail-latency|throttle)/;
const HELD_MICROS: Micros = 20 * SECOND;

const NEVER: Micros = Number.NEGATIVE_INFINITY;
const LASTS: Micros = Number.POSITIVE_INFINITY;

type ProcessState = 'running' | 'paused' | 'down';

interface Process {
  state: ProcessState;
  isStopping: boolean;
  /** The event that gave it this state. */
  since: TraceEvent;
  /** It has run since its first start, before which nobody knew of it. */
  isUninterrupted: boolean;
}

export class Truth {
  /** Messages may take long even without a fault. */
  readonly isSlow: boolean;
  /** The last time at which a process started, ended, was asked to stop, paused or continued. */
  changedMicros: Micros = NEVER;
  /** By the label of a fault that has not ended. */
  readonly #active = new Map<string, { readonly troubles: readonly Trouble[]; readonly aftermathMicros: Micros }>();
  readonly #endedMicros = new Map<Trouble, Micros>();
  readonly #processes = new Map<NodeId, Process>();
  readonly #choices = new Map<string, Micros>();

  /** @param messageMicros the longest time of a message without faults, if there is one. */
  constructor(messageMicros: Micros | undefined) {
    this.isSlow = messageMicros === undefined || messageMicros > MESSAGE_MICROS_MAX;
  }

  observe(event: TraceEvent, body: EventBody): void {
    switch (body.type) {
      case 'fault':
        if (body.action === 'begins') this.#begin(body.label, body.fault);
        else if (body.action === 'heals') this.#end(body.label, event.at);
        return;
      case 'phase':
        if (body.phase === 'heal') for (const label of this.#active.keys()) this.#end(label, event.at);
        return;
      case 'choice':
        this.#choices.set(body.site, event.at);
        return;
      case 'boot':
        return this.#change(event, 'running', false);
      case 'kill':
      case 'exit':
      case 'crash':
        return this.#change(event, 'down', false);
      case 'stop':
        return this.#change(event, this.stateOf(event.node), true);
      case 'pause':
      case 'resume':
        return this.#change(event, body.type === 'pause' ? 'paused' : 'running', this.isStopping(event.node));
      default:
    }
  }

  /** Until when one of these troubles may have had an effect. Infinite while it lasts, and negative if there was none. */
  untilMicros(troubles: readonly Trouble[]): Micros {
    for (const active of this.#active.values()) if (active.troubles.some((trouble) => troubles.includes(trouble))) return LASTS;
    return Math.max(...troubles.map((trouble) => this.#endedMicros.get(trouble) ?? NEVER));
  }

  /** When this buggify point was last taken. */
  chosenMicros(site: string): Micros {
    return this.#choices.get(site) ?? NEVER;
  }

  stateOf(node: NodeId): ProcessState {
    return this.#processes.get(node)?.state ?? 'down';
  }

  isStopping(node: NodeId): boolean {
    return this.#processes.get(node)?.isStopping === true;
  }

  /** Whether its process runs and was not asked to stop. */
  serves(node: NodeId): boolean {
    return this.stateOf(node) === 'running' && !this.isStopping(node);
  }

  /** Until when the node was down, paused or stopping. Infinite while it is. */
  absentMicros(node: NodeId): Micros {
    const process = this.#processes.get(node);
    if (process === undefined || !this.serves(node)) return LASTS;
    return process.isUninterrupted ? NEVER : process.since.at;
  }

  lastChangeOf(node: NodeId): TraceEvent | undefined {
    return this.#processes.get(node)?.since;
  }

  #change(since: TraceEvent, state: ProcessState, isStopping: boolean): void {
    this.#processes.set(since.node, { state, isStopping, since, isUninterrupted: !this.#processes.has(since.node) });
    // Clients and the observer come and go without any effect on the cluster.
    if (since.node.startsWith('n')) this.changedMicros = since.at;
  }

  #begin(label: string, fault: string): void {
    const [, troubles = ALL] = TROUBLES_OF_FAULTS.find(([pattern]) => pattern.test(fault)) ?? [];
    if (troubles.length === 0) return;
    this.#active.set(label, { troubles, aftermathMicros: AFTERMATH_MICROS + (HOLDS_BACK.test(fault) ? HELD_MICROS : 0) });
  }

  #end(label: string, atMicros: Micros): void {
    const { troubles = [], aftermathMicros = 0 } = this.#active.get(label) ?? {};
    this.#active.delete(label);
    for (const trouble of troubles)
      this.#endedMicros.set(trouble, Math.max(this.#endedMicros.get(trouble) ?? NEVER, atMicros + aftermathMicros));
  }
}
