/** What the seed chooses for generated actors besides their code: how their nodes differ from plain ones, and how long the cluster lives. */
import { ACTOR_TYPES, LOSABLE_RECORD } from '../../../invariants/clients/programs/program.js';
import type { Hosts } from '../../../src/core/hosts.js';
import type { Micros, NodeId, Platform, Random } from '../../../src/core/ports.js';
import type { ActorType } from '../../../src/kelpie/actor/actor.js';
import { defineActor } from '../../../src/kelpie/actor/define-actor.js';
import type { Rehearsal } from '../../../src/kelpie/repeats/rehearsal.js';
import { KEPT_FACTOR } from '../../../src/kelpie/repeats/stored-journal.js';
import { NAMESPACE_BYTES_MAX, OUTCOME_KEPT_MICROS } from '../../../src/kelpie/settings/limits.js';
import type { KelpieProgram } from '../builders/kelpie-system.js';
import { numbered } from '../workloads/draw-operations.js';
import { outsideWorldOf } from './outside-world.js';

/** Saved cases contain these fields, and may lack each. */
export type Surroundings = {
  /** The limits of memory of every node. */
  readonly actorBytesMax?: number;
  readonly waitingBytesMax?: number;
  /** This node lacks one type of actors, and has more others than it can list for its peers. So they send it calls that it must pass on. */
  readonly odd?: { readonly node: NodeId; readonly lacks: string };
  /** Nodes force further runs of operations and lose results of records, as in the simulation of a user's actors. */
  readonly rehearses?: true;
  /** The run goes on until all outcomes and journals have expired. */
  readonly outlastsKeptTimes?: true;
};

/** A small actor counts as 4,000 bytes, so a node has room for two to five. */
const ACTOR_BYTES: readonly number[] = [6_000, 10_000, 20_000];
/** The argument of a workflow counts as about as much. */
const WAITING_BYTES: readonly number[] = [8_000, 30_000];
const UNLISTED_TYPES = 160;

/** A pass over expired records follows each: before any time is over, twice after that of outcomes, and after that of journals. */
export const KEPT_TIMES_MICROS: readonly Micros[] = [0.6, 1.1, 1.1, KEPT_FACTOR].map((times) => Math.round(times * OUTCOME_KEPT_MICROS));

export function drawSurroundings(random: Random, nodes: number): Surroundings {
  const has = (name: string): boolean => random.fork(name).chance(1, 3);
  return {
    ...(has('few actors') && { actorBytesMax: random.fork('actor bytes').pick(ACTOR_BYTES) }),
    ...(has('few calls') && { waitingBytesMax: random.fork('waiting bytes').pick(WAITING_BYTES) }),
    ...(has('odd node') && { odd: { node: random.fork('node').pick(numbered('n', nodes)), lacks: random.fork('type').pick(ACTOR_TYPES) } }),
    ...(has('rehearsals') && { rehearses: true }),
    ...(has('kept times') && { outlastsKeptTimes: true }),
  };
}

const unusedTypes = (): readonly ActorType[] =>
  numbered('unused', UNLISTED_TYPES).map((name) =>
    defineActor({ name: name.padEnd(NAMESPACE_BYTES_MAX, '-'), state: () => ({}), operations: {} }),
  );

/** It compares nothing, since the model judges every run. */
const rehearsalBy = (random: Random): Rehearsal => ({
  losesResult: (_, record) => record === LOSABLE_RECORD && random.chance(1, 2),
  repeat: () => (random.chance(1, 2) ? (): void => undefined : undefined),
});

/** @param actors the types of a plain node. */
export function nodeIn(surroundings: Surroundings, { node, random }: Platform, hosts: Hosts, actors: readonly ActorType[]): KelpieProgram {
  const { actorBytesMax, waitingBytesMax, odd, rehearses = false } = surroundings;
  const world = outsideWorldOf(hosts);
  world.losesResults = rehearses;
  world.hasOddNode = odd !== undefined;
  return {
    actors: odd?.node === node ? [...actors.filter(({ namespace }) => namespace !== odd.lacks), ...unusedTypes()] : actors,
    ...(actorBytesMax !== undefined && { actorBytesMax }),
    ...(waitingBytesMax !== undefined && { waitingBytesMax }),
    ...(rehearses && { hooks: { rehearsal: rehearsalBy(random.fork('rehearsals')) } }),
  };
}
