/** The contracts of the parts of `composed`. A seed picks any of them, so a part knows no other one. */
import type { Cause } from '../../invariants/shared/causes.js';
import type { Micros, NodeId, Platform, Random } from '../../src/core/ports.js';
import type { Operation } from '../../src/core/run.js';
import type { GoalPredicate, Scenario, Stage } from '../../src/core/scenario.js';
import type { Capability } from '../../src/core/seams.js';
import type { ClientContext } from '../shared/builders/kelpie-system.js';
import type { Cluster, Roster } from './cluster.js';
import type { Crowd } from './crowd.js';

export interface Sizes extends Crowd {
  readonly nodes: number;
  readonly rounds: number;
  /** Of all chaos phases together. */
  readonly workMicros: Micros;
}

export interface User extends ClientContext {
  readonly stage: Stage;
}

/** What clients do. Its operations have kinds that no other part has, and a case runs the workloads whose operations it has. */
export interface WorkloadPart<Op extends Operation = Operation> {
  readonly name: string;
  readonly kinds: readonly string[];
  /** Faults under which its checks cannot say what is right. */
  readonly withoutOffers?: readonly Capability[];
  /** The options that a seed with these operations needs. */
  optionsFor?(all: readonly Op[]): Pick<Scenario, 'timeInCallbacks'>;
  draw(random: Random, sizes: Sizes): readonly Op[];
  /** These methods get all its operations of the case. */
  setUp?(user: User, all: readonly Op[]): Promise<void>;
  /** Gets those of one client in one round. */
  perform(user: User, operations: readonly Op[]): Promise<void>;
  /** Ends all that is still under way, after the last healing. */
  finish?(user: User, all: readonly Op[]): Promise<void>;
  /** Uses the cluster and reads its data, after the restart that ends each round. */
  readBack(user: User, all: readonly Op[]): Promise<void>;
}

/** What happens to the cluster: generated faults, acts of an operator, or both. */
export interface TroublePart<Act extends object = object> extends Pick<Scenario, 'faultFactor' | 'mainFaults' | 'drawRollout'> {
  /** Also the kind of its operations. */
  readonly name: string;
  /** So many of ten seeds have it. With 0, only presets do. */
  readonly share: number;
  draw?(random: Random, nodes: number, chaosMicros: Micros): Act;
  /** The nodes after the act. Faults are drawn before the run, for the nodes that follow from the case alone. */
  changeRoster?(roster: Roster, act: Act): Roster;
  /** Healing waits until it has resolved. */
  perform?(operator: Operator, act: Act): Promise<void>;
  /** Recognizes a trouble that has no acts. */
  watch?(): GoalPredicate;
}

export interface Operator extends Pick<Platform, 'node' | 'buggify' | 'clock' | 'tracer' | 'transport' | 'random'> {
  readonly cluster: Cluster;
  /** The nodes before the act. */
  readonly nodes: readonly NodeId[];
  /**
   * Says that the trouble has begun to act.
   * @param words follow the operator's name in reports.
   * @param causes what it may excuse until its end. Starts, stops, kills and pauses need none, since they have events of their own.
   */
  readonly begin: (words: string, causes?: readonly Cause[]) => void;
}
