/**
 * Contract of this folder: a search runs every schedule and every fault choice of a small case, up to a bound. It reports how much of that
 * space it covered, and the first failure.
 */

export { explore } from './schedule-search.js';
