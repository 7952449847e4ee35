/** The keys that a connection watches, and whether its transaction may still run. */
import type { Keyspace } from './keyspace.js';

export class WatchedKeys {
  readonly #keys = new Map<Keyspace, Set<string>>();
  #hasChanged = false;

  add(db: Keyspace, key: string): void {
    // Deletes it now if it has expired, which is no change for this connection.
    db.has(key);
    this.#keys.set(db, (this.#keys.get(db) ?? new Set()).add(key));
  }

  noteChange(db: Keyspace, key: string): void {
    if (this.#keys.get(db)?.has(key) === true) this.#hasChanged = true;
  }

  /** Whether a key was changed, or has expired, since it was watched. */
  get haveChanged(): boolean {
    for (const [db, keys] of this.#keys) for (const key of keys) db.has(key);
    return this.#hasChanged;
  }

  clear(): void {
    this.#keys.clear();
    this.#hasChanged = false;
  }
}
