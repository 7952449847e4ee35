/** The ids of the faults as a type, from which an editor completes them. */
import { faults } from '../../faults/index.js';
import { FAMILIES } from '../../src/core/fault.js';

export const FAULT_IDS_PATH = 'src/core/fault-ids.ts';

const union = (names: readonly string[]): string => names.map((name) => `\n  | '${name}'`).join('');

export const faultIdsSource = (): string =>
  [
    '/** Written by `npm run reference`. */',
    '',
    '/** The id of a built-in fault, or of one of your own. */',
    `export type FaultName =${union(faults.map(({ id }) => id).sort())}\n  | (string & {});`,
    '',
    '/** A fault, or all faults of a family. */',
    `export type FaultPattern =${union(FAMILIES.map((family) => `${family}/*`))}\n  | FaultName;`,
    '',
  ].join('\n');
