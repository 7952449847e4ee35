/** Members in the order of their scores, and of their bytes where scores are equal. They are kept in blocks, so that a change moves few of them. */
import { countWhile } from './count-while.js';

interface Entry {
  readonly member: string;
  readonly score: number;
}

/** Holds for the entries up to some rank, and for no later one. */
type IsBefore = (entry: Entry) => boolean;

/** A larger block is split in two. */
const BLOCK_MAX = 512;

const before =
  (member: string, score: number): IsBefore =>
  (other) =>
    other.score < score || (other.score === score && other.member < member);

export class SortedSet {
  readonly #scores = new Map<string, number>();
  /** No block is empty, unless it is the only one. */
  readonly #blocks: Entry[][] = [[]];

  get size(): number {
    return this.#scores.size;
  }

  /** A copy of all members, the lowest first. */
  get members(): readonly string[] {
    return this.slice(0, this.size);
  }

  /** The members from rank `start` up to `end`, which is not included. */
  slice(start: number, end: number): string[] {
    const members: string[] = [];
    let rank = 0;
    for (const block of this.#blocks) {
      if (rank >= end) break;
      if (rank + block.length > start) for (const { member } of block.slice(Math.max(0, start - rank), end - rank)) members.push(member);
      rank += block.length;
    }
    return members;
  }

  score(member: string): number | undefined {
    return this.#scores.get(member);
  }

  /** How many members come before this one. */
  rank(member: string): number | undefined {
    const score = this.#scores.get(member);
    return score === undefined ? undefined : this.countWhile(before(member, score));
  }

  countWhile(isBefore: IsBefore): number {
    const { nth, slot } = this.#find(isBefore);
    return this.#blocks.slice(0, nth).reduce((count, { length }) => count + length, slot);
  }

  set(member: string, score: number): void {
    this.delete(member);
    const { nth, block, slot } = this.#find(before(member, score));
    block.splice(slot, 0, { member, score });
    if (block.length > BLOCK_MAX) this.#blocks.splice(nth + 1, 0, block.splice(BLOCK_MAX / 2));
    this.#scores.set(member, score);
  }

  delete(member: string): boolean {
    const score = this.#scores.get(member);
    if (score === undefined) return false;
    const { nth, block, slot } = this.#find(before(member, score));
    block.splice(slot, 1);
    if (block.length === 0 && this.#blocks.length > 1) this.#blocks.splice(nth, 1);
    return this.#scores.delete(member);
  }

  /** The place of the first entry that is not before, or else the end of the last block. */
  #find(isBefore: IsBefore): { readonly nth: number; readonly block: Entry[]; readonly slot: number } {
    const passed = countWhile(this.#blocks, (block) => block.slice(-1).every(isBefore));
    const nth = Math.min(passed, this.#blocks.length - 1);
    const block = this.#blocks[nth] as Entry[]; // there is always one
    return { nth, block, slot: countWhile(block, isBefore) };
  }
}
