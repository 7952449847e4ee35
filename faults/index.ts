import { FAMILIES, type Fault } from '../src/core/fault.js';
import * as all from './all.js';

const byId: readonly Fault[] = Object.values(all).sort((a, b) => (a.id < b.id ? -1 : 1));

/** By family, and then by id. Among faults that have `places`, a seed chooses in this order. */
export const faults: readonly Fault[] = FAMILIES.flatMap((family) => byId.filter(({ id }) => id.startsWith(`${family}/`)));
