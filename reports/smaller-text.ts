/** Says that a report describes a smaller run than that of its seed. */
import type { CaseParts } from './reporter.js';
import { counted } from './text.js';

const NOUNS = { operations: 'operation', faults: 'fault', nodes: 'node', clients: 'client' } as const;

/** Such as `2 of 73 operations, 1 of 23 faults`. */
export const keptParts = (from: CaseParts, to: CaseParts): string =>
  (Object.keys(NOUNS) as (keyof CaseParts)[])
    .filter((part) => to[part] < from[part])
    .map((part) => `${to[part]} of ${counted(from[part], NOUNS[part])}`)
    .join(', ');
