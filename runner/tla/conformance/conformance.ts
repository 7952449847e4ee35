/**
 * Contract of this folder: a conformance check follows the events of a run through the state graph of each spec. It gives the coverage of
 * each spec, and a divergence for every step that the spec does not allow.
 */

export { Conformance } from './conformance-check.js';
