/** The rows of materialized views as facts. A refresh writes every row again, so only their content tells what has changed. */
import type { JsonValue } from '../../../simulation-api/sim.js';
import type { Fact } from '../../facts.js';
import { earlierOf, withOthersCounted } from '../large-tables.js';
import { hashOf, type Layout, populatedIn } from './layout.js';
import type { Query } from './prepared.js';
import { parseExactly } from './rows.js';

interface Content {
  readonly hash: string | null;
  readonly facts: readonly Fact[];
}

export class Views {
  readonly #query: Query;
  readonly #views: Layout['views'];
  /** By the path of a view, as are the following. */
  readonly #earlier = new Map<string, ReadonlySet<string> | undefined>();
  readonly #lastRead = new Map<string, Content>();

  /** Make it after the setup. */
  constructor(query: Query, { views }: Layout) {
    this.#query = query;
    this.#views = views;
    for (const { path } of this.#populated()) this.#earlier.set(path, earlierOf(this.#rowsOf(path)));
  }

  facts(): readonly Fact[] {
    return this.#populated().flatMap(({ source, path }) => {
      const hash = this.#query<{ hash: string | null }>(`select ${hashOf(path)} as hash`)[0]?.hash ?? null;
      const known = this.#lastRead.get(path);
      if (known?.hash === hash) return known.facts;
      const facts = withOthersCounted(this.#rowsOf(path), this.#earlier.get(path)).map((row): Fact => [source, row]);
      this.#lastRead.set(path, { hash, facts });
      return facts;
    });
  }

  #populated(): Layout['views'] {
    return populatedIn(this.#query, this.#views);
  }

  #rowsOf(path: string): readonly JsonValue[] {
    const [dump] = this.#query<{ rows: string | null }>(`select json_agg(t.*)::text as rows from ${path} t`);
    return parseExactly(dump?.rows ?? '[]') as readonly JsonValue[];
  }
}
