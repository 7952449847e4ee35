/** Finds the calls of a repeat among those of earlier runs, by their content. Equal calls are found in their order. */
import { contentOf, hasEffect, isSame, type JournalEntry } from './journal-entries.js';

export class EarlierCalls {
  /** The run has made a call at another place than before. */
  hasDrifted = false;
  readonly #entries: readonly JournalEntry[];
  /** The numbers of the calls that the run has not made, in their order. */
  readonly #unmet: Set<number>;
  #unmetEffects: number;
  /** The number after that of the call that it has found last. */
  #next = 0;
  #byContent: Map<string, number[]> | undefined;

  /** @param entries those that the run must repeat. */
  constructor(entries: readonly JournalEntry[]) {
    this.#entries = entries;
    this.#unmet = new Set(entries.keys());
    this.#unmetEffects = entries.filter(hasEffect).length;
  }

  get omitsEffects(): boolean {
    return this.#unmetEffects > 0;
  }

  /** The effects that the run has not reached, with their numbers. */
  omitted(): readonly (readonly [number, JournalEntry])[] {
    if (!this.omitsEffects) return [];
    return [...this.#entries.entries()].filter(([number, entry]) => this.#unmet.has(number) && hasEffect(entry));
  }

  /** The number of the earlier call; undefined for a new one. */
  find(entry: JournalEntry): number | undefined {
    if (this.#unmet.size === 0) return undefined;
    const expected = this.#entries[this.#next];
    const isExpected = !this.hasDrifted && expected !== undefined && isSame(expected, entry);
    this.hasDrifted ||= !isExpected;
    const number = isExpected ? this.#next : this.#search(entry);
    if (number !== undefined) this.meet(number);
    return number;
  }

  isUnmet(number: number): boolean {
    return this.#unmet.has(number);
  }

  meet(number: number): void {
    const entry = this.#entries[number];
    if (entry === undefined || !this.#unmet.delete(number)) return;
    if (hasEffect(entry)) this.#unmetEffects -= 1;
    if (!entry.isExtra || !this.hasDrifted) this.#next = number + 1;
  }

  /** Whether an earlier run has begun an equal call while another was open. Only their order tells such calls apart, and that may change. */
  wasParallel(entry: JournalEntry): boolean {
    let open = 0;
    return this.#entries.some((earlier) => {
      open += Number(!earlier.isExtra) - (earlier.after?.length ?? 0);
      return open > 1 && isSame(earlier, entry);
    });
  }

  /** Of equal reads, those that the run has passed were left out. */
  #search(entry: JournalEntry): number | undefined {
    this.#byContent ??= Map.groupBy(this.#entries.keys(), (number) => contentOf(this.#entries[number] as JournalEntry));
    const numbers = this.#byContent.get(contentOf(entry)) ?? [];
    while (numbers.length > 0 && !this.#unmet.has(numbers[0] as number)) numbers.shift();
    const isAhead = (number: number): boolean => number >= this.#next || hasEffect(this.#entries[number] as JournalEntry);
    return numbers.find((number) => this.#unmet.has(number) && isAhead(number)) ?? numbers[0];
  }
}
