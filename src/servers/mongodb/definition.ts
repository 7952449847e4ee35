/** What a collection is besides its documents. */
import { asDocument, type Document, unpack } from './bson.js';

export interface Definition extends Document {
  /** Those of the command `create`. */
  readonly options: Document;
  /** Those of the command `createIndexes`, without the one on `_id`. */
  readonly indexes: readonly Document[];
}

export interface TtlIndex {
  readonly field: string;
  readonly lifetimeMs: number;
  /** Only documents that match it expire. */
  readonly filter: Document | undefined;
}

export const definitionIn = (packed: string): Definition => unpack(packed)[0] as Definition;

export const isView = ({ options }: Definition): boolean => 'viewOn' in options;

export function ttlIndexesOf({ indexes }: Definition): readonly TtlIndex[] {
  return indexes
    .filter((index) => 'expireAfterSeconds' in index)
    .map(({ key, expireAfterSeconds, partialFilterExpression }) => ({
      field: Object.keys(asDocument(key))[0] ?? '',
      lifetimeMs: Number(expireAfterSeconds) * 1_000,
      filter: partialFilterExpression as Document | undefined,
    }));
}
