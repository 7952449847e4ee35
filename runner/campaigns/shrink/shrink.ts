/**
 * Contract of this folder: shrinking takes a failing case and gives the smallest case found that breaks the same invariant.
 * `parts-table.ts` then shows for each remaining part what happens without it.
 */

export { shrink } from './rounds.js';
