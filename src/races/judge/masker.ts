/** Turns a fact into its masked form, by the rules of the tolerances. */
import { isObject } from '../../core/values.js';
import type { Fact, Span } from '../facts.js';
import { TOLERANCES } from '../tolerances/index.js';
import { randomCellsOf } from '../tolerances/random-values.js';
import { keyOf, leafOf, marked, type Masked, MASKED, type MaskedFact, render } from './masked.js';
import { isList, type Leaf, pathOfField } from './paths.js';
import type { Rules } from './rules.js';
import { secondsAsMs, type Time } from './time-values.js';

interface Collected {
  readonly span: Span | undefined;
  readonly times: Time[];
  readonly lists: MaskedFact['lists'][number][];
}

export class Masker {
  readonly #rules: Rules;
  readonly #isRandom: (leaf: Leaf) => boolean;
  readonly #masks: readonly ((node: Leaf) => boolean)[];

  constructor(rules: Rules) {
    this.#rules = rules;
    this.#isRandom = randomCellsOf(rules);
    this.#masks = TOLERANCES.flatMap((tolerance) => tolerance.masks?.(rules) ?? []);
  }

  mask([source, value, { span, ttlMs = Number.POSITIVE_INFINITY } = {}]: Fact): MaskedFact {
    const collected: Collected = { span, times: [], lists: [] };
    const masked = this.#mask({ path: source, value, item: value }, collected);
    const { times, lists } = collected;
    const path = `${source}.expires`;
    if (span !== undefined && Number.isFinite(ttlMs) && !this.#isMasked({ path, value: ttlMs, item: value }))
      times.push({ path, ms: span.toMs + ttlMs, span });
    times.sort((a, b) => Number(a.path > b.path) - Number(a.path < b.path) || a.ms - b.ms);
    return { masked, times, lists };
  }

  shapeOf(node: Leaf): string {
    return render(this.#mask(node, { span: undefined, times: [], lists: [] }));
  }

  #isMasked(node: Leaf): boolean {
    return this.#masks.some((masks) => masks(node));
  }

  #mask(node: Leaf, collected: Collected): Masked {
    const { path, value, item } = node;
    if (this.#isMasked(node)) return MASKED;
    if (isList(value)) {
      const items = value.map((inner) => this.#mask({ path: `${path}[]`, value: inner, item: inner }, collected));
      collected.lists.push({ path, items });
      return { items, isOrdered: this.#rules.ordered?.includes(path) === true };
    }
    if (!isObject(value)) return this.#maskLeaf(node, collected);
    const fields = Object.entries(value);
    return {
      fields: fields.map(([key, field]) => [keyOf(key), this.#mask({ path: pathOfField(path, key), value: field, item }, collected)]),
    };
  }

  #maskLeaf(leaf: Leaf, { span, times }: Collected): Masked {
    const { path, value } = leaf;
    if (this.#isRandom(leaf)) return this.#rules.names.includes(path) ? marked(JSON.stringify(value).replace(/^"|"$/g, '')) : MASKED;
    const inMs = this.#rules.times?.inSeconds.includes(path) === true ? secondsAsMs(value) : undefined;
    return leafOf(inMs ?? value, span && ((ms) => times.push({ path, ms, span })));
  }
}
