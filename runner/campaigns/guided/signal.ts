/**
 * What a run tells a guided storm: the features that it showed in its chaos phase, each with the moment of its first occurrence. A feature
 * is a coverage goal with the number of faults before it, the label of a step, or the labels at both ends of a message.
 */
import type { Micros, NodeId } from '../../../src/core/ports.js';
import type { Case, Run } from '../../../src/core/run.js';
import type { GoalPredicate, Scenario } from '../../../src/core/scenario.js';
import type { Step } from '../../../src/core/steps.js';
import type { TraceEvent } from '../../../src/core/trace.js';
import { modeOf } from '../../../src/core/scenario-mode.js';
import type { SimulateOptions } from '../../../src/sim/simulate-options.js';

export const FEATURE_KINDS = ['goal', 'step', 'pair'] as const;
export type FeatureKind = (typeof FEATURE_KINDS)[number];

/** A moment of a run. */
export interface Moment {
  /** From the start of the chaos phase. */
  readonly atMicros: Micros;
  /** The server that took the last step. Empty before the first one. */
  readonly host: NodeId;
}

export interface Signal {
  /** With the faults that the run placed at steps, so it repeats the run without choosing them again. */
  readonly case: Case;
  /** When each fault began, by its label. */
  readonly begun: ReadonlyMap<string, Micros>;
  readonly features: Readonly<Record<FeatureKind, ReadonlyMap<string, Moment>>>;
}

type Observers = Required<Pick<SimulateOptions, 'onStep' | 'listeners'>>;

/** Bounds what a run sends, for each kind. */
const FEATURES_MAX = 2_000;
/** The same goal after more faults is likely another situation. Beyond this many it counts as the same. */
const FAULTS_MAX = 3;

export class SignalWatch {
  readonly #chaosMicros: Micros;
  readonly #servers: ReadonlySet<NodeId>;
  readonly #begun = new Map<string, Micros>();
  readonly #features = { goal: new Map<string, Moment>(), step: new Map<string, Moment>(), pair: new Map<string, Moment>() };
  /** The label of the last send, by sender and receiver. */
  readonly #sent = new Map<NodeId, Map<NodeId, string>>();
  /** The labels of senders that each label of a receiver has been paired with. */
  readonly #paired = new Map<string, Set<string>>();
  /** Declared goals that are not reached yet. Simulations state theirs by events. */
  #goals: readonly (readonly [string, GoalPredicate])[];
  #chaosAt: Micros | undefined;
  #host: NodeId = '';

  constructor(scenario: Scenario, { workload, chaosMicros }: Case) {
    this.#chaosMicros = chaosMicros;
    this.#servers = new Set(scenario.budget(workload, chaosMicros).nodes);
    const declared = modeOf(scenario).learnsGoals ? [] : Object.entries(scenario.sometimes ?? {});
    this.#goals = declared.map(([name, goal]) => [name, 'watch' in goal ? goal.watch() : goal]);
  }

  /** The options of a run that feed this watch, after the given observers. */
  beside({ onStep, listeners = [] }: Partial<Observers> = {}): Observers {
    return {
      listeners: [...listeners, (event) => this.#event(event)],
      onStep: (step) => {
        onStep?.(step);
        this.#step(step);
      },
    };
  }

  #event(event: TraceEvent): void {
    const { body, at } = event;
    if (body.type === 'phase' && 'phase' in body) {
      const earlierRounds = 'round' in body ? Number(body.round) - 1 : 0;
      this.#chaosAt = body.phase === 'chaos' ? at - earlierRounds * this.#chaosMicros : undefined;
    }
    if (body.type === 'fault' && 'action' in body && body.action === 'begins' && 'label' in body && this.#chaosAt !== undefined) {
      this.#begun.set(String(body.label), at - this.#chaosAt);
    }
    if (body.type === 'goal' && 'goal' in body && 'reached' in body && body.reached === true) this.#reach(String(body.goal), at);
    for (const [name, seen] of this.#goals) {
      if (seen.eventTypes?.includes(body.type) !== false && seen(event)) this.#reach(name, at);
    }
  }

  #reach(goal: string, at: Micros): void {
    this.#goals = this.#goals.filter(([name]) => name !== goal);
    // A fault in the same microsecond could come before the step that reaches the goal.
    this.#note('goal', `${goal}\n${Math.min(this.#begun.size, FAULTS_MAX)}`, at + 1);
  }

  #step({ host, step, occurrence, operation: { kind, peer }, atMicros }: Step): void {
    if (kind === 'send') {
      const sent = this.#sent.get(host) ?? new Map<NodeId, string>();
      this.#sent.set(host, sent.set(peer, step));
    }
    if (!this.#servers.has(host)) return;
    this.#host = host;
    if (occurrence === 1) this.#note('step', step, atMicros);
    const sender = kind === 'receive' ? this.#sent.get(peer)?.get(host) : undefined;
    if (sender === undefined) return;
    const paired = this.#paired.get(step) ?? new Set<string>();
    if (paired.has(sender)) return;
    this.#paired.set(step, paired.add(sender));
    this.#note('pair', `${sender}\n${step}`, atMicros);
  }

  #note(kind: FeatureKind, name: string, at: Micros): void {
    const features = this.#features[kind];
    if (this.#chaosAt === undefined || features.has(name) || features.size >= FEATURES_MAX) return;
    features.set(name, { atMicros: at - this.#chaosAt, host: this.#host });
  }

  /** Undefined for a run that failed: its branches would only fail again. */
  signalOf(run: Run): Signal | undefined {
    return run.verdict === 'pass' ? { case: run.case, begun: this.#begun, features: this.#features } : undefined;
  }
}
