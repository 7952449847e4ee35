/** A rollout takes hosts from their previous version to the current one during a run. It is data of the case, which a seed generates. */
import type { Micros, NodeId, Random } from './ports.js';

export const ROLLOUT_KINDS = ['all-at-once', 'node-by-node', 'mixed', 'rollback'] as const;

/**
 * `all-at-once`: all hosts stop before any starts the current version. `node-by-node`: one restarts after the other. `mixed`: some keep the
 * previous version to the end. `rollback`: some or all get the current version, and then the previous one again.
 */
export type RolloutKind = 'all-at-once' | 'node-by-node' | 'mixed' | 'rollback';

/** In a case with a rollout, each host that has a previous version starts with it. */
export interface Rollout {
  readonly kind: RolloutKind;
  /** The hosts that restart together, in order. A host that is named nowhere belongs to the last wave. */
  readonly waves: readonly (readonly NodeId[])[];
  /** The hosts that never get the current version. */
  readonly kept: readonly NodeId[];
  /** When the first wave is due, from the start of the chaos phase. */
  readonly atMicros: Micros;
  /** From the moment at which a wave is up until the next one. */
  readonly gapMicros: Micros;
  /** `atMicros` counts from the call of `sim.rollOut` instead. */
  readonly awaitsCall?: true;
  /** After a rollback, the waves get the current version again. */
  readonly isRepeated?: true;
}

export type Version = 'previous' | 'current';

export interface RolloutStep {
  /** Its position in `waves`. */
  readonly wave: number;
  readonly to: Version;
}

export function stepsOf({ kind, waves, isRepeated }: Rollout): readonly RolloutStep[] {
  const forward = waves.map((_, wave): RolloutStep => ({ wave, to: 'current' }));
  if (kind !== 'rollback') return forward;
  const back = forward.toReversed().map(({ wave }): RolloutStep => ({ wave, to: 'previous' }));
  return [...forward, ...back, ...(isRepeated === true ? forward : [])];
}

/** Longer than a step can wait for hosts to end and to start. */
const STEP_MICROS_MAX: Micros = 130_000_000;

/** What a rollout can add to the length of a run. */
export const rolloutMicrosMax = (rollout: Rollout | undefined): Micros =>
  rollout === undefined ? 0 : rollout.atMicros + stepsOf(rollout).length * (rollout.gapMicros + STEP_MICROS_MAX);

export interface RolloutChoices {
  readonly kinds: readonly RolloutKind[];
  /** Those with a previous version. */
  readonly hosts: readonly NodeId[];
  /** How long the system is at work. */
  readonly workMicros: Micros;
  /** For work that comes in bursts, which an evenly chosen moment would often miss. */
  readonly operations?: readonly { readonly atMicros: Micros }[];
}

/** One seed in so many tests a fresh installation of the current version. */
const WITHOUT_ROLLOUT_ONE_IN = 5;

/** An operation is then in flight, or has just stored its data. */
const AFTER_OPERATION_MICROS: readonly Micros[] = [2_000, 20_000, 200_000, 500_000];

/** In the first half of the work, so that each version gets some. */
function drawStart(random: Random, { workMicros, operations = [] }: RolloutChoices): Micros {
  if (operations.length === 0) return random.between(Math.floor(workMicros / 10), Math.floor(workMicros / 2));
  const moments = operations.map(({ atMicros }) => atMicros).sort((a, b) => a - b);
  const moment = moments[random.between(moments.length >> 3, moments.length >> 1)] ?? 0;
  return Math.min(workMicros, moment + random.pick(AFTER_OPERATION_MICROS));
}

export function drawRollout(random: Random, choices: RolloutChoices): Rollout | undefined {
  const { kinds, hosts, workMicros } = choices;
  if (hosts.length === 0 || kinds.length === 0 || random.fork('none').chance(1, WITHOUT_ROLLOUT_ONE_IN)) return undefined;
  // A single host that stays behind would never run the current version.
  const kind = random.fork('kind').pick(hosts.length === 1 && kinds.length > 1 ? kinds.filter((other) => other !== 'mixed') : kinds);
  const order = random.fork('order').shuffle(hosts);
  // Versions meet during a rollback only if they may during an upgrade.
  const manners = kinds.filter((other) => other !== 'rollback');
  const manner = kind === 'rollback' && manners.length > 0 ? random.fork('manner').pick(manners) : kind;
  const some = random.fork('count').between(Math.min(1, hosts.length - 1), hosts.length - 1);
  const upgraded = manner === 'mixed' && (some > 0 || kind === 'mixed') ? order.slice(0, some) : order;
  const waves = manner === 'all-at-once' ? [hosts] : upgraded.map((host) => [host]);
  const atMicros = drawStart(random.fork('time'), choices);
  const rollout = { kind, waves, kept: order.slice(upgraded.length), atMicros, gapMicros: 0 };
  const shareMicros = Math.floor((workMicros - atMicros) / (stepsOf(rollout).length + 1));
  return { ...rollout, gapMicros: random.fork('gap').between(Math.floor(shareMicros / 4), shareMicros) };
}

/** None of them asks more of a system: a complete upgrade never becomes a mixed one. */
export function* simplerRollouts(rollout: Rollout): Iterable<Rollout> {
  const { kind, waves, kept } = rollout;
  if (kind === 'rollback' && kept.length === 0) yield { ...rollout, kind: waves.length === 1 ? 'all-at-once' : 'node-by-node' };
  if ((kind === 'mixed' || kind === 'rollback') && waves.length > 1)
    for (const wave of waves) yield { ...rollout, waves: waves.filter((other) => other !== wave), kept: [...kept, ...wave] };
}
