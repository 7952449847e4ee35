/**
 * Follows instances through the state graph of a module. Some steps emit no event, so an instance has a set of candidate states: all that
 * are consistent with its observations. The result of an observation on a candidate set is cached for all runs of this thread. The cache is
 * bounded, and never changes a result.
 */
import type { Mapping, Observation } from '../../../src/core/mapping.js';
import { canonical } from '../../../src/core/trace.js';
import { lineOf } from '../follow/follow.js';
import type { StateGraph } from '../model-checkers/state-graph.js';
import { Bits } from './bits.js';
import { type GraphSteps, graphStepsOf } from './graph-steps.js';
import { type HiddenSteps, hiddenSteps, NO_HIDDEN_STEPS } from './hidden-steps.js';
import { NumberList } from './number-list.js';
import { NumberStore } from './number-store.js';

/** The states in which an instance can be after its last observation, before any hidden step. */
export interface CandidateStates {
  /** In ascending order, never empty. */
  readonly states: Uint32Array;
  /** The generation of the cache that it belongs to. */
  readonly generation: number;
  readonly answers: Map<string, Answer>;
}

/** The result of an observation. */
export interface Answer {
  /** Undefined when no candidate allows the observation: the instance diverges from its spec. */
  readonly next: CandidateStates | undefined;
  /** States and steps on some execution from a candidate through hidden steps to the observation. */
  readonly states: Ids;
  readonly steps: Ids;
  /** The last run that counted this answer. */
  run: number;
}

/** Few numbers are a list, many are a bit set. */
type Ids = Uint32Array | Bits;

/** What an observation means in this graph. */
interface Meaning extends GraphSteps {
  /** For each state whether it is `still`: 0 unknown, 1 false, 2 true. Empty for a user's mapping. */
  readonly stillAt: Uint8Array;
}

/** A tracker that is made when a run first needs it. */
export interface LateTracker {
  readonly mapping: Mapping;
  make(): Tracker;
}

export interface TrackerOptions {
  /** Estimated size at which the cache is cleared. */
  readonly bytesMax?: number;
}

/** For one module in one thread. The answers that a storm asks for again and again must fit, also those of the registry. */
const BYTES_MAX = 16_000_000;
/** Estimate for an answer without its numbers. */
const BYTES_PER_ENTRY = 250;

export class Tracker {
  readonly mapping: Mapping;
  readonly graph: StateGraph;
  readonly #bytesMax: number;
  readonly #hidden: Uint8Array;
  #hiddenSteps: HiddenSteps = NO_HIDDEN_STEPS;
  /** Marks of each state. A mark is set when it equals the number of the current search, so marks need no clearing. */
  readonly #reached: Uint32Array;
  readonly #explains: Uint32Array;
  readonly #isTarget: Uint32Array;
  /** Lists that every search reuses. New lists for each search would be an eighth of all memory that a run allocates. */
  readonly #queue: NumberList;
  readonly #targets: NumberList;
  readonly #visitedStates: NumberList;
  readonly #visitedSteps: NumberList;
  #initial: CandidateStates | undefined;
  #search = 0;
  #generation = 0;
  #bytes = 0;
  #runs = 0;
  readonly #candidateSets = new Map<number, CandidateStates[]>();
  readonly #meanings = new Map<string, Meaning>();
  /** The steps behind each key of a user's mapping. */
  readonly #texts = new Map<string, string>();
  readonly #numbers = new NumberStore();

  /** Throws RangeError when the mapping belongs to another module, or hides an action that the module does not have. */
  constructor(graph: StateGraph, mapping: Mapping, { bytesMax = BYTES_MAX }: TrackerOptions = {}) {
    if (graph.module !== mapping.module)
      throw new RangeError(`the mapping belongs to ${mapping.module}, and the state graph to ${graph.module}`);
    const names = new Set(graph.actions.map(({ name }) => name));
    for (const name of mapping.hidden) {
      if (!names.has(name)) throw new RangeError(`the mapping of ${graph.module} hides ${name}, and the module has no such action`);
    }
    this.graph = graph;
    this.mapping = mapping;
    this.#bytesMax = bytesMax;
    const hiddenNames = new Set(mapping.hidden);
    this.#hidden = Uint8Array.from(graph.actions, ({ name }) => (hiddenNames.has(name) ? 1 : 0));
    const count = graph.size;
    this.#reached = new Uint32Array(count);
    this.#explains = new Uint32Array(count);
    this.#isTarget = new Uint32Array(count);
    this.#queue = new NumberList(count);
    this.#targets = new NumberList(count);
    this.#visitedStates = new NumberList(count);
    this.#visitedSteps = new NumberList(graph.steps);
  }

  get module(): string {
    return this.graph.module;
  }

  /** The candidates of every new instance. */
  begin(): CandidateStates {
    if (this.#initial?.generation !== this.#generation) this.#initial = this.#intern(Uint32Array.from(this.graph.initial));
    return this.#initial;
  }

  /** A new number for `Answer.run`. */
  newRun(): number {
    return ++this.#runs;
  }

  /** Throws RangeError when the observation names a hidden step, or one that the module does not have. The mapping is wrong then. */
  step(candidates: CandidateStates, observation: Observation): Answer {
    // For speed, the keys of built-in mappings are checked only when an answer is not cached.
    const key = this.mapping.model === undefined ? observation.key : this.#cacheKeyOf(observation);
    if (key !== undefined && candidates.generation === this.#generation) {
      const known = candidates.answers.get(key);
      if (known !== undefined) return known;
    }
    return this.#answer(candidates.states, observation, key);
  }

  /** Undefined for an observation with a function, which cannot be compared. Throws RangeError for a key with other steps than before. */
  #cacheKeyOf({ key, steps, still }: Observation): string | undefined {
    const text = canonical(steps.map(({ action = null, args = [] }) => [action, args]));
    const known = this.#texts.get(key) ?? text;
    if (known !== text)
      throw new RangeError(`the mapping of ${this.module} uses the key ${key} for two observations: ${known} and ${text}`);
    if (!this.#texts.has(key)) this.#bytes += BYTES_PER_ENTRY;
    this.#texts.set(key, text);
    return still === undefined ? lineOf(steps) : undefined;
  }

  /** Labels of the observable steps that are possible, also after hidden steps; in order. */
  allowed(candidates: CandidateStates): readonly string[] {
    const ids = new Set<number>();
    this.#close(candidates.states);
    for (const state of this.#queue.view()) {
      for (const action of this.graph.enabled(state)) if (this.#hidden[action] === 0) ids.add(action);
    }
    return [...ids].sort((a, b) => a - b).map((id) => this.graph.actions[id]?.label ?? '');
  }

  #answer(states: Uint32Array, observation: Observation, key: string | undefined): Answer {
    if (this.#bytes > this.#bytesMax) this.#forget();
    const candidates = this.#intern(states);
    const known = key === undefined ? undefined : candidates.answers.get(key);
    if (known !== undefined) return known;
    const { graph } = this;
    const meaning = this.#meaningOf(observation, key);
    this.#close(states);
    const search = this.#search;
    const targets = this.#targets;
    const visitedStates = this.#visitedStates;
    const visitedSteps = this.#visitedSteps;
    for (const list of [targets, visitedStates, visitedSteps]) list.clear();
    const lead = (target: number): void => {
      if (this.#isTarget[target] === search) return;
      this.#isTarget[target] = search;
      targets.push(target);
    };
    for (const state of this.#queue.view()) {
      let explains = false;
      if (this.#isStill(meaning, state)) {
        explains = true;
        lead(state);
      }
      for (const action of meaning.actions) {
        // The steps of a state are sorted by action.
        for (let step = graph.firstStep(state), end = graph.endStep(state); step < end && graph.actionOf(step) <= action; step++) {
          if (graph.actionOf(step) !== action || meaning.allows?.(action, graph.targetOf(step)) === false) continue;
          explains = true;
          visitedSteps.push(step);
          lead(graph.targetOf(step));
        }
      }
      if (explains) {
        this.#explains[state] = search;
        visitedStates.push(state);
      }
    }
    const { offsets, steps, others: sources } = this.#hiddenSteps.byTarget;
    // Adds the states that reach these by hidden steps. The list grows during this loop.
    for (let at = 0; at < visitedStates.length; at++) {
      const state = visitedStates.at(at);
      for (let into = offsets[state] ?? 0; into < (offsets[state + 1] ?? 0); into++) {
        const source = sources[into] ?? 0;
        if (this.#reached[source] !== search) continue;
        visitedSteps.push(steps[into] ?? 0);
        if (this.#explains[source] === search) continue;
        this.#explains[source] = search;
        visitedStates.push(source);
      }
    }
    for (const target of targets.view()) if (this.#explains[target] !== search) visitedStates.push(target);
    const answer: Answer = {
      next: targets.length === 0 ? undefined : this.#intern(targets.view().sort()),
      states: this.#idsOf(graph.size, visitedStates.view()),
      steps: this.#idsOf(graph.steps, visitedSteps.view()),
      run: 0,
    };
    this.#bytes += BYTES_PER_ENTRY + bytesOf(answer.states) + bytesOf(answer.steps);
    if (key !== undefined) candidates.answers.set(key, answer);
    return answer;
  }

  /** Lists the hidden steps when a search first begins at one. Until then, none is reached. */
  #listHidden(states: Uint32Array): void {
    if (this.#hiddenSteps !== NO_HIDDEN_STEPS) return;
    const hasOne = (state: number): boolean => this.graph.enabled(state).some((action) => this.#hidden[action] === 1);
    if (states.some(hasOne)) this.#hiddenSteps = hiddenSteps(this.graph, this.#hidden);
  }

  #isStill({ still, stillAt }: Meaning, state: number): boolean {
    if (still === undefined) return false;
    if (stillAt.length === 0) return still(this.graph.state(state));
    if (stillAt[state] === 0) stillAt[state] = still(this.graph.state(state)) ? 2 : 1;
    return stillAt[state] === 2;
  }

  /** Fills the queue with these states and all that hidden steps reach. */
  #close(states: Uint32Array): void {
    this.#listHidden(states);
    const { offsets, others: targets } = this.#hiddenSteps.bySource;
    const queue = this.#queue;
    // Before the numbers of searches overflow, all marks are cleared.
    if (this.#search === 0xffff_ffff) {
      for (const marks of [this.#reached, this.#explains, this.#isTarget]) marks.fill(0);
      this.#search = 0;
    }
    const search = ++this.#search;
    queue.clear();
    for (const state of states) {
      this.#reached[state] = search;
      queue.push(state);
    }
    for (let at = 0; at < queue.length; at++) {
      const state = queue.at(at);
      const last = offsets[state + 1] ?? 0;
      for (let from = offsets[state] ?? 0; from < last; from++) {
        const target = targets[from] ?? 0;
        if (this.#reached[target] === search) continue;
        this.#reached[target] = search;
        queue.push(target);
      }
    }
  }

  #meaningOf(observation: Observation, key: string | undefined): Meaning {
    if (this.mapping.model === undefined) this.#cacheKeyOf(observation);
    const known = key === undefined ? undefined : this.#meanings.get(key);
    if (known !== undefined) return known;
    const steps = graphStepsOf(observation, this.graph, this.mapping);
    const isCached = steps.still !== undefined && this.mapping.model === undefined;
    const meaning: Meaning = { ...steps, stillAt: new Uint8Array(isCached ? this.graph.size : 0) };
    this.#bytes += BYTES_PER_ENTRY + meaning.stillAt.byteLength;
    if (key !== undefined) this.#meanings.set(key, meaning);
    return meaning;
  }

  /** The one object for this set of states. */
  #intern(states: Uint32Array): CandidateStates {
    const hash = hashOf(states);
    const alike = this.#candidateSets.get(hash) ?? [];
    const known = alike.find((candidates) => equal(candidates.states, states));
    if (known !== undefined) return known;
    const candidates: CandidateStates = { states: this.#numbers.keep(states), generation: this.#generation, answers: new Map() };
    this.#candidateSets.set(hash, [...alike, candidates]);
    this.#bytes += BYTES_PER_ENTRY + states.byteLength;
    return candidates;
  }

  /** A number takes 32 times the memory of a bit. */
  #idsOf(size: number, ids: Uint32Array): Ids {
    return ids.length * 32 > size ? Bits.of(size, ids, this.#numbers) : this.#numbers.keep(ids);
  }

  #forget(): void {
    this.#generation++;
    this.#bytes = 0;
    this.#numbers.clear();
    this.#candidateSets.clear();
    this.#meanings.clear();
    this.#texts.clear();
  }
}

const bytesOf = (ids: Ids): number => (ids instanceof Bits ? ids.bytes : ids.byteLength);

/** Adds the numbers of an answer to a set of the same size. */
export function addIds(bits: Bits, ids: Ids): void {
  if (ids instanceof Bits) bits.union(ids);
  else for (const id of ids) bits.add(id);
}

function hashOf(states: Uint32Array): number {
  let hash = states.length;
  for (const state of states) {
    hash = Math.imul(hash ^ state, 0x85ebca6b);
    hash ^= hash >>> 13;
  }
  return hash;
}

function equal(a: Uint32Array, b: Uint32Array): boolean {
  if (a.length !== b.length) return false;
  for (let at = 0; at < a.length; at++) if (a[at] !== b[at]) return false;
  return true;
}
