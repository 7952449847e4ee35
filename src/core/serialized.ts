/** A search in which transactions could not overlap has left out what it is most likely to find, so it is undecided instead of a pass. */
import type { Caveat } from './run.js';

export const SERIALIZED_ID = 'postgres/serialized-transactions';

export const wasSerialized = (caveats: readonly Caveat[] = []): boolean => caveats.some(({ id }) => id === SERIALIZED_ID);
