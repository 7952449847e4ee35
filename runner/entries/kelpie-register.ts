/**
 * `kelpie-dst/kelpie/register`, for `node --import`: wraps `Date`, `Math.random` and `randomUUID` before the modules of a program can keep the
 * originals. `startNode` does that too, but only when it is called.
 */
import { replaceOrdinaryInputs } from '../../src/kelpie/hosting/ordinary-inputs.js';

replaceOrdinaryInputs();
