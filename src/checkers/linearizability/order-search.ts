/**
 * Searches a valid order of the operations on one object, depth first: Wing and Gong's algorithm (1993) with Lowe's cache (2017). It lifts
 * placed operations out of a linked list, and puts them back when it backtracks. In each configuration it tries three groups in turn:
 *
 * 1. Reads. A valid order that has a fitting read later also works with it here, so nothing else is tried in its place.
 * 2. The other operations with an answer.
 * 3. Operations without an answer. They never have to be placed, so a configuration that has used fewer of them is at least as good. The
 *    search skips one that changes nothing, one whose effect the next operation hides, and all but the first of equal ones.
 */
import { countSearchSteps } from '../../core/search-progress.js';
import { type DeadEnds, SetHash } from './dead-ends.js';
import type { HistoryOperation, LeadsOn, SequentialModel } from './sequential-model.js';

/** The valid order with the most answers that a search found, and what does not fit behind it. */
export interface LongestOrder<Input, Output> {
  readonly prefix: readonly HistoryOperation<Input, Output>[];
  /** An operation that had returned by then, and does not fit after the prefix. */
  readonly stuck: HistoryOperation<Input, Output>;
  /** Texts of some states after orders with as many answers. The operation fits in none of them. */
  readonly states: readonly string[];
}

/** The operations on one object. */
export interface Part<Input, Output> {
  readonly name: string;
  readonly operations: readonly HistoryOperation<Input, Output>[];
  /** How many operations the parts before it have. It keeps parts apart that share their dead ends. */
  readonly offset: number;
}

export interface SearchWay<State> {
  readonly leadsOn?: LeadsOn<State> | undefined;
  /** Tries group 3 before group 2, also without a visible effect. Those operations are then used up, and not tried at each dead end. */
  readonly isEager?: boolean;
}

const STATES_SHOWN = 8;
/**
 * Far from its end, the path keeps one state in so many, and the others are computed again on the way back. All states of a list that grows
 * would need memory in the square of its length.
 */
const STATE_INTERVAL = 256;
const DROPPED = Symbol('dropped state');

type Group = 'reads' | 'changes' | 'unanswered';

/** An operation in a list of those that are not placed, in the order of their calls. */
interface Entry<Input, Output> {
  readonly operation: HistoryOperation<Input, Output>;
  /** Its index in the part. */
  readonly index: number;
  readonly group: Group;
  /** The last operation before it with the same effect, if neither has an answer. */
  equal: Entry<Input, Output> | undefined;
  previous: List<Input, Output>;
  next: Entry<Input, Output> | undefined;
  isPlaced: boolean;
  /** `#due` of the search when it placed the operation. */
  due: HistoryOperation<Input, Output> | undefined;
}

interface List<Input, Output> {
  next: Entry<Input, Output> | undefined;
}

/** A search can stop at a bound and continue from there. */
export class OrderSearch<State, Input, Output> {
  /** Placements tried. */
  steps = 0;

  readonly #model: SequentialModel<State, Input, Output>;
  readonly #part: Part<Input, Output>;
  readonly #leadsOn: LeadsOn<State> | undefined;
  readonly #isEager: boolean;
  readonly #isPlaced: (operation: number) => boolean;
  #fingerprint: ((state: State) => string) | undefined;

  readonly #entries: readonly Entry<Input, Output>[];
  readonly #answered: List<Input, Output> = { next: undefined };
  /** Made when it is first needed. */
  #unanswered: List<Input, Output> | undefined;
  readonly #path: Entry<Input, Output>[] = [];
  /** The state before each operation of the path. */
  readonly #states: (State | typeof DROPPED)[] = [];
  #state: State;
  /** Operations of the path that have an answer. */
  #answers = 0;
  #hasFailed = false;

  /** The group that is being tried, and the next entry to look at. */
  #group: Group = 'reads';
  #entry: Entry<Input, Output> | undefined;
  /** The operation that returned first among the entries before `#entry`. One that was called after that return cannot be next. */
  #due: HistoryOperation<Input, Output> | undefined;

  readonly #deadEnds: DeadEnds;
  /** The hash of the first `#hashed` operations of the path. It catches up when it is needed. */
  readonly #placed = new SetHash();
  #hashed = 0;

  /** The longest valid order. Its first `#shared` operations are those of the path, so that a new record copies only the others. */
  readonly #record: HistoryOperation<Input, Output>[] = [];
  #shared = 0;
  /** Answers in the record. */
  #longest = -1;
  #stuck: HistoryOperation<Input, Output> | undefined;
  #recordStates: State[] = [];

  constructor(part: Part<Input, Output>, model: SequentialModel<State, Input, Output>, deadEnds: DeadEnds, way: SearchWay<State> = {}) {
    this.#model = model;
    this.#part = part;
    this.#deadEnds = deadEnds;
    this.#leadsOn = way.leadsOn;
    this.#isEager = way.isEager === true;
    this.#state = model.initial(part.name);
    const entries: Entry<Input, Output>[] = [];
    const answered: Entry<Input, Output>[] = [];
    part.operations.forEach((operation, index) => {
      const group: Group = operation.end === undefined ? 'unanswered' : model.isRead?.(operation.input) === true ? 'reads' : 'changes';
      const previous = this.#answered;
      const entry = { operation, index, group, equal: undefined, previous, next: undefined, isPlaced: false, due: undefined };
      entries.push(entry);
      if (group !== 'unanswered') answered.push(entry);
    });
    link(answered, this.#answered);
    this.#entries = entries;
    // Assigned directly, V8 would allocate it among the old objects.
    const isPlaced = (operation: number): boolean => entries[operation]?.isPlaced === true;
    this.#isPlaced = isPlaced;
    this.#entry = this.#answered.next;
  }

  /** The most answers that were placed at one time. */
  get progress(): number {
    return Math.max(this.#longest, this.#answers);
  }

  /** Searches until the bound on all steps of this search. */
  advance(stepsMax: number): 'yes' | 'no' | 'unknown' {
    while (this.#answered.next !== undefined) {
      if (this.#hasFailed) return 'no';
      const entry = this.#entry;
      const deadline = this.#due?.end;
      if (entry === undefined || (deadline !== undefined && entry.operation.call > deadline)) {
        this.#hasFailed = !this.#endGroup();
      } else if (entry.group !== this.#group || entry.equal?.isPlaced === false) {
        this.#pass(entry);
      } else {
        if (this.steps >= stepsMax) return 'unknown';
        this.steps++;
        countSearchSteps(1);
        if (!this.#place(entry)) this.#pass(entry);
      }
    }
    return 'yes';
  }

  /** Undefined before the first dead end. */
  longestOrder(): LongestOrder<Input, Output> | undefined {
    if (this.#stuck === undefined) return undefined;
    const texts = this.#recordStates.map((state) => this.#model.text?.(state) ?? this.#model.fingerprint(state));
    return { prefix: this.#record, stuck: this.#stuck, states: [...new Set(texts)] };
  }

  #begin(group: Group): void {
    this.#group = group;
    if (group === 'unanswered') {
      // The group before has found `#due`.
      this.#unanswered ??= unansweredList(this.#entries, this.#part, this.#model);
      this.#entry = this.#unanswered.next;
    } else {
      this.#entry = this.#answered.next;
      this.#due = undefined;
    }
  }

  #pass({ operation, next }: Entry<Input, Output>): void {
    const deadline = this.#due?.end;
    if (operation.end !== undefined && (deadline === undefined || operation.end < deadline)) this.#due = operation;
    this.#entry = next;
  }

  /** False if nothing is left to try. */
  #endGroup(): boolean {
    const second = this.#isEager ? 'unanswered' : 'changes';
    const third = this.#isEager ? 'changes' : 'unanswered';
    if (this.#group === 'changes') this.#keepRecord();
    if (this.#group === third) return this.#backtrack();
    this.#begin(this.#group === second ? third : second);
    return true;
  }

  /** Whether the operation fits as the next one. */
  #place(entry: Entry<Input, Output>): boolean {
    const { state, output } = this.#model.apply(this.#state, entry.operation.input);
    if (!this.#agrees(output, entry)) return false;
    this.#flip(entry);
    if (entry.group !== 'reads' && !this.#isWorthEntering(entry, state)) {
      this.#flip(entry);
      return false;
    }
    entry.due = this.#due;
    entry.previous.next = entry.next;
    if (entry.next !== undefined) entry.next.previous = entry.previous;
    this.#path.push(entry);
    const far = this.#states.push(this.#state) - 2 * STATE_INTERVAL;
    if (far > 0 && far % STATE_INTERVAL !== 0) this.#states[far] = DROPPED;
    this.#state = state;
    // A read keeps the state, so the reads before it still do not fit.
    if (entry.group === 'reads') this.#entry = entry.next;
    else this.#begin('reads');
    return true;
  }

  #agrees(specified: Output, { group, operation }: Entry<Input, Output>): boolean {
    // An operation that returned has an output.
    return group === 'unanswered' || this.#model.agrees(specified, operation.output as Output);
  }

  #flip(entry: Entry<Input, Output>): void {
    entry.isPlaced = !entry.isPlaced;
    if (entry.group !== 'unanswered') this.#answers += entry.isPlaced ? 1 : -1;
  }

  #isWorthEntering(entry: Entry<Input, Output>, state: State): boolean {
    if (this.#leadsOn !== undefined && state !== this.#state) {
      const now = Math.max(entry.operation.call, (this.#answered.next ?? entry).operation.call);
      if (!this.#leadsOn(state, this.#isPlaced, this.#state, now)) return false;
    }
    if (!this.#isEager && this.#wastesUnanswered(entry, state)) return false;
    // No dead end is beyond the longest order, so a search that makes progress needs no fingerprints.
    return this.#answers > this.#longest || !this.#isDeadEnd(entry, state);
  }

  /** Whether the same state is reached without this operation or the last one, which has no answer. */
  #wastesUnanswered(entry: Entry<Input, Output>, state: State): boolean {
    if (entry.group === 'unanswered' && this.#areAlike(state, this.#state)) return true;
    if (this.#path.at(-1)?.group !== 'unanswered') return false;
    const without = this.#model.apply(this.#stateBeforeLast(), entry.operation.input);
    return this.#agrees(without.output, entry) && this.#areAlike(without.state, state);
  }

  #isDeadEnd(entry: Entry<Input, Output>, state: State): boolean {
    this.#hashPath();
    this.#flipHash(entry);
    const isKnown = this.#deadEnds.has(this.#placed, this.#fingerprintOf(state));
    this.#flipHash(entry);
    return isKnown;
  }

  #hashPath(): void {
    while (this.#hashed < this.#path.length) this.#flipHash(this.#entryAt(this.#hashed++));
  }

  #flipHash({ index }: Entry<Input, Output>): void {
    this.#placed.flip(this.#part.offset + index);
  }

  #areAlike(a: State, b: State): boolean {
    return a === b || this.#fingerprintOf(a) === this.#fingerprintOf(b);
  }

  #fingerprintOf(state: State): string {
    this.#fingerprint ??= this.#model.fingerprintFor?.(this.#part.operations) ?? ((one) => this.#model.fingerprint(one));
    return this.#fingerprint(state);
  }

  /** Takes back the last choice and the reads behind it. False if there is none. */
  #backtrack(): boolean {
    this.#hashPath();
    for (let last = this.#path.at(-1); last !== undefined; last = this.#path.at(-1)) {
      if (last.group !== 'reads') this.#deadEnds.add(this.#placed, this.#fingerprintOf(this.#state));
      this.#state = this.#stateBeforeLast();
      this.#states.pop();
      this.#path.pop();
      this.#flip(last);
      this.#flipHash(last);
      this.#hashed--;
      // The entry still knows its neighbours, and entries that were lifted later are back.
      last.previous.next = last;
      if (last.next !== undefined) last.next.previous = last;
      if (last.group === 'reads') continue;
      this.#shared = Math.min(this.#shared, this.#path.length);
      this.#group = last.group;
      this.#due = last.due;
      this.#pass(last);
      return true;
    }
    return false;
  }

  /** The path must not be empty. */
  #stateBeforeLast(): State {
    const states = this.#states;
    let kept = states.length - 1;
    while (states[kept] === DROPPED) kept--;
    let state = states[kept] as State;
    while (kept < states.length - 1) {
      state = this.#model.apply(state, this.#entryAt(kept).operation.input).state;
      states[++kept] = state;
    }
    return state;
  }

  #entryAt(depth: number): Entry<Input, Output> {
    return this.#path[depth] as Entry<Input, Output>;
  }

  #keepRecord(): void {
    if (this.#answers > this.#longest) {
      this.#longest = this.#answers;
      this.#record.length = this.#shared;
      while (this.#shared < this.#path.length) this.#record.push(this.#entryAt(this.#shared++).operation);
      this.#stuck = this.#due;
      this.#recordStates = [this.#state];
    } else if (this.#answers === this.#longest && this.#due === this.#stuck && this.#recordStates.length < STATES_SHOWN) {
      if (!this.#recordStates.includes(this.#state)) this.#recordStates.push(this.#state);
    }
  }
}

/** Sorts the entries by their calls, and links them. */
function link<Input, Output>(entries: Entry<Input, Output>[], list: List<Input, Output>): void {
  if (entries.some(isBeforePrevious)) entries.sort((a, b) => a.operation.call - b.operation.call);
  entries.reduce(append, list);
}

const isBeforePrevious = ({ operation }: Entry<unknown, unknown>, at: number, all: readonly Entry<unknown, unknown>[]): boolean =>
  at > 0 && operation.call < (all[at - 1]?.operation.call ?? 0);

function append<Input, Output>(last: List<Input, Output>, entry: Entry<Input, Output>): List<Input, Output> {
  last.next = entry;
  entry.previous = last;
  return entry;
}

/** The operations without an answer on which some answer may depend. */
function unansweredList<State, Input, Output>(
  entries: readonly Entry<Input, Output>[],
  { operations }: Part<Input, Output>,
  model: SequentialModel<State, Input, Output>,
): List<Input, Output> {
  const list: List<Input, Output> = { next: undefined };
  const changes = entries.filter(({ group, operation }) => group === 'unanswered' && model.isRead?.(operation.input) !== true);
  const canShow = changes.length === 0 ? undefined : model.canShowIn?.(operations);
  const showing = changes.filter(({ operation }) => canShow?.(operation.input) !== false);
  link(showing, list);
  const lastEqual = new Map<string, Entry<Input, Output>>();
  for (const entry of showing) {
    const text = model.inputText?.(entry.operation.input);
    if (text === undefined) continue;
    entry.equal = lastEqual.get(text);
    lastEqual.set(text, entry);
  }
  return list;
}
