/**
 * What the store may hold of one actor, by the commits that a run has shown. Values are checksums, null is absence. A commit whose result is
 * open may have taken effect as a whole or not at all, which later reads may show.
 */

export type Value = number | null;

/** What one commit writes. `cleared`: all other keys are deleted, but not the state. */
export interface CommitWrites {
  readonly values: ReadonlyMap<string, Value>;
  readonly cleared: boolean;
}

interface OpenCommit extends CommitWrites {
  readonly token: number;
}

export class StoredValues {
  /** The values that each key may have. An actor that was there before the run may have any in the others. */
  readonly #possible = new Map<string, Set<Value>>();
  readonly #open = new Map<string, OpenCommit>();
  #isNew = true;
  /** The newest applied commit: its token, and its version in the database, or 0 if that is unknown. */
  #newest = { token: 0, version: 0 };

  /** Commits from before the run have written it. */
  existedBefore(): void {
    if (this.#possible.size === 0 && this.#open.size === 0) this.#isNew = false;
  }

  begin(commit: string, token: number, writes: CommitWrites): void {
    this.#open.set(commit, { ...writes, token });
  }

  /** Returns false when a holder with a newer token had committed before. `version` is -1 when it is unknown. */
  applied(commit: string, token: number, version: number): boolean {
    const found = this.#open.get(commit);
    this.#open.delete(commit);
    if (token < this.#newest.token) return this.#newest.version === 0 || version <= this.#newest.version;
    if (found === undefined) return true;
    this.#newest = { token, version: Math.max(version, token === this.#newest.token ? this.#newest.version : 0) };
    // Whether commits of earlier holders were applied no longer shows, and they cannot follow.
    for (const [name, earlier] of this.#open) {
      if (earlier.token >= token) continue;
      this.#open.delete(name);
      if (earlier.cleared) for (const [key, values] of this.#possible) if (key !== STATE) values.add(null);
      for (const [key, value] of earlier.values) this.#valuesOf(key).add(value);
    }
    if (found.cleared) {
      this.#isNew = true;
      for (const key of [...this.#possible.keys()]) if (key !== STATE) this.#possible.delete(key);
    }
    for (const [key, value] of found.values) this.#possible.set(key, new Set([value]));
    return true;
  }

  notApplied(commit: string): void {
    this.#open.delete(commit);
  }

  /** Whether the newest holder may have read this value. */
  mayHold(key: string, value: Value): boolean {
    const possible = this.#possible.get(key);
    const known = possible === undefined ? !this.#isNew || value === null : possible.has(value);
    const writing = [...this.#open].filter(([, { values, cleared }]) => values.has(key) || (cleared && key !== STATE));
    const [only] = writing;
    if (only === undefined) return known;
    const written = (commit: OpenCommit): Value => commit.values.get(key) ?? null;
    const matches = writing.some(([, commit]) => written(commit) === value);
    if (writing.length === 1 && known !== matches) {
      // The read shows whether the whole commit was applied.
      if (matches) this.applied(only[0], only[1].token, -1);
      else this.notApplied(only[0]);
    }
    return known || matches;
  }

  #valuesOf(key: string): Set<Value> {
    const known = this.#possible.get(key);
    if (known !== undefined) return known;
    const values = new Set<Value>(this.#isNew ? [null] : []);
    this.#possible.set(key, values);
    return values;
  }
}

/** The name of the state among the keys. No key of an actor is empty. */
export const STATE = '';
