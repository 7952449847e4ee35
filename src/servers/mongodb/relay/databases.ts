/** Follows which databases are used. A client that names another one than the schema finds it empty, and its run might pass for that reason. */
import type { Caveat } from '../../../core/run.js';
import { DEFAULT_DATABASE } from '../schema.js';
import type { Image } from './contract.js';

const otherDatabase = (used: string, filled: string): Caveat => ({
  id: `mongodb/other-database/${used}`,
  text: `A client uses the database '${used}', but the schema or the test has filled '${filled}'. Name the same one in the client's URL and in the schema ("database" in JSON, or env.DATABASE_URL of a program).`,
});

const severalDatabases = (first: string): Caveat => ({
  id: 'mongodb/several-databases',
  text: `Clients use several databases, and find() and command() read only the one that was used first ('${first}'), which can vary by seed. Set their option 'database'.`,
});

export class Databases {
  readonly #filled: Set<string>;
  readonly #used = new Set<string>();
  #hasGuessed = false;

  constructor(image: Image) {
    this.#filled = new Set(image.map(({ database }) => database));
  }

  /** For a check that names none. */
  guess(): string {
    this.#hasGuessed = true;
    return [...this.#used, ...this.#filled][0] ?? DEFAULT_DATABASE;
  }

  filledByCheck(database: string): void {
    this.#filled.add(database);
  }

  usedByClient(database: string): readonly Caveat[] {
    if (database === 'admin') return [];
    const [first = database] = this.#used.add(database);
    const [filled] = this.#filled;
    if (this.#used.size > 1) return this.#hasGuessed ? [severalDatabases(first)] : [];
    return filled === undefined || this.#filled.has(database) ? [] : [otherDatabase(database, filled)];
  }
}
