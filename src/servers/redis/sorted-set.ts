/** Members in the order of their scores, and of their bytes where scores are equal. */
export class SortedSet {
  readonly #scores = new Map<string, number>();
  readonly #members: string[] = [];

  get size(): number {
    return this.#members.length;
  }

  /** Every member, the lowest first. */
  get members(): readonly string[] {
    return this.#members;
  }

  score(member: string): number | undefined {
    return this.#scores.get(member);
  }

  /** How many members come before this one. */
  rank(member: string): number | undefined {
    const score = this.#scores.get(member);
    return score === undefined ? undefined : this.#position(member, score);
  }

  set(member: string, score: number): void {
    this.delete(member);
    this.#members.splice(this.#position(member, score), 0, member);
    this.#scores.set(member, score);
  }

  delete(member: string): boolean {
    const rank = this.rank(member);
    if (rank === undefined) return false;
    this.#members.splice(rank, 1);
    return this.#scores.delete(member);
  }

  #position(member: string, score: number): number {
    let low = 0;
    let high = this.#members.length;
    while (low < high) {
      const middle = (low + high) >> 1;
      const other = this.#members[middle] ?? '';
      const otherScore = this.#scores.get(other) ?? 0;
      if (otherScore < score || (otherScore === score && other < member)) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}
