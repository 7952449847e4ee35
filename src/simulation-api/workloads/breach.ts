/** Turns a broken rule of a guarantee into a violation, with what its report needs. */
import type { Breach } from '../../checkers/timed/timed-history.js';
import { evidenceOf } from '../../checkers/weak/weak-checker.js';
import type { Evidence } from '../checks.js';
import type { HistoryViolation } from '../history.js';
import { type NodeOf, valuesOfFindings } from './wrong-values.js';

export function breachViolation(breach: Breach | undefined, nodeOf: NodeOf): readonly [HistoryViolation | undefined, Evidence] {
  if (breach === undefined) return [undefined, {}];
  const { rule, finding } = breach;
  const drawn = evidenceOf(finding);
  // A story shows the operations that have a place, besides the one that contradicts them.
  const operations = drawn.operations.map((one, at) => (at === drawn.stuck ? one : { ...one, place: at + 1 }));
  const wrongValues = valuesOfFindings([finding], nodeOf);
  return [
    { check: rule, expected: rule, seen: finding.text, evidence: { ...drawn, operations } },
    { statement: rule, ...(wrongValues.length === 0 ? {} : { wrongValues }) },
  ];
}
