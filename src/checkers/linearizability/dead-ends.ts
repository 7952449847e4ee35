/**
 * The configurations (set of placed operations, state) from which a search found no valid order. Like the model checker TLC, it keeps hashes
 * of them: 128 bits, so that two of a billion configurations are equal by chance once in 10^20 searches.
 */

/** Words of a hash. */
const WORDS = 4;
/** 16 bytes each, in a table outside of the heap that is at most half full: 512 MiB. */
const REMEMBERED_MAX = 1 << 24;
const SLOTS_FIRST = 64;

/** The hash of a set of operations (Zobrist): one exclusive or adds or removes a member. */
export class SetHash {
  readonly words = new Int32Array(WORDS);

  flip(member: number): void {
    const { words } = this;
    for (let i = 0; i < WORDS; i++) words[i] = (words[i] ?? 0) ^ mixed(WORDS * member + i + 1);
  }
}

/** When its memory is full it starts again. A search may then enter a dead end twice, which costs only steps. */
export class DeadEnds {
  readonly #sizeMax: number;
  readonly #hash = new Int32Array(WORDS);
  #table = new Int32Array(WORDS * SLOTS_FIRST);
  #size = 0;

  constructor(sizeMax = REMEMBERED_MAX) {
    this.#sizeMax = sizeMax;
  }

  has(placed: SetHash, fingerprint: string): boolean {
    return this.#table[slotOf(this.#table, this.#hashOf(placed, fingerprint), 0)] !== 0;
  }

  add(placed: SetHash, fingerprint: string): void {
    if (this.#size === this.#sizeMax) {
      this.#table.fill(0);
      this.#size = 0;
    }
    insert(this.#table, this.#hashOf(placed, fingerprint), 0);
    this.#size++;
    const old = this.#table;
    if (2 * WORDS * this.#size <= old.length) return;
    this.#table = new Int32Array(2 * old.length);
    for (let from = 0; from < old.length; from += WORDS) if (old[from] !== 0) insert(this.#table, old, from);
  }

  /** The next call overwrites the result. */
  #hashOf({ words }: SetHash, fingerprint: string): Int32Array {
    let a = words[0] ?? 0;
    let b = words[1] ?? 0;
    let c = words[2] ?? 0;
    let d = words[3] ?? 0;
    // Each word takes in every character, with a multiplier of its own (those of MurmurHash3).
    for (let i = 0; i < fingerprint.length; i++) {
      const code = fingerprint.charCodeAt(i);
      a = Math.imul(a ^ code, 0x239b961b);
      b = Math.imul(b ^ code, 0xab0e9789);
      c = Math.imul(c ^ code, 0x38b34ae5);
      d = Math.imul(d ^ code, 0xa1e38b93);
      a ^= d >>> 15;
      b ^= a >>> 13;
      c ^= b >>> 16;
      d ^= c >>> 14;
    }
    const hash = this.#hash;
    // A zero marks a free slot.
    hash[0] = mixed(a ^ fingerprint.length) | 1;
    hash[1] = b;
    hash[2] = c;
    hash[3] = d;
    return hash;
  }
}

/** Where the table has the hash that begins at `words[from]`, or would have it. */
function slotOf(table: Int32Array, words: Int32Array, from: number): number {
  const mask = table.length - 1;
  for (let slot = (words[from] ?? 0) & mask & -WORDS; ; slot = (slot + WORDS) & mask) {
    let equal = 0;
    while (equal < WORDS && table[slot + equal] === words[from + equal]) equal++;
    if (equal === WORDS || table[slot] === 0) return slot;
  }
}

function insert(table: Int32Array, words: Int32Array, from: number): void {
  const slot = slotOf(table, words, from);
  for (let i = 0; i < WORDS; i++) table[slot + i] = words[from + i] ?? 0;
}

/** The finalizer of MurmurHash3, which spreads every bit. */
function mixed(value: number): number {
  let x = value;
  x = Math.imul(x ^ (x >>> 16), 0x85ebca6b);
  x = Math.imul(x ^ (x >>> 13), 0xc2b2ae35);
  return x ^ (x >>> 16);
}
