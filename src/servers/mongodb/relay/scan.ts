/** How far a write of many documents has come. After a wait it goes on from there, and misses what has begun to match behind it. */
import { type Document, encode } from '../bson.js';

const keyOf = ({ _id }: Document): string => encode({ _id }).toString('latin1');

/** A collection is scanned in this order, and so are the equal keys of an index. */
const positionOf = ({ $recordId }: Document): number => Number($recordId);

export class Scan {
  isComplete = false;
  /** The documents that have matched and are not written yet. */
  readonly #ahead = new Set<string>();
  readonly #written = new Set<string>();
  #position = Number.NEGATIVE_INFINITY;

  /** Yields conditions on `_id`. A batch counts as written when the caller asks for the next one. */
  *batches(matches: readonly Document[], size: number): Generator<Document> {
    const isBehind = (match: Document): boolean => positionOf(match) < this.#position && !this.#ahead.has(keyOf(match));
    const left = matches.filter((match) => !this.#written.has(keyOf(match)) && !isBehind(match));
    for (const match of left) this.#ahead.add(keyOf(match));

    for (let at = 0; at < left.length; at += size) {
      const batch = left.slice(at, at + size);
      // A batch that is not full has reached the end of the scan.
      this.#position = batch.length < size ? Number.POSITIVE_INFINITY : positionOf(batch.at(-1) ?? {});
      yield { $in: batch.map(({ _id }) => _id) };
      for (const match of batch) this.#written.add(keyOf(match));
    }
    this.isComplete = true;
  }
}
