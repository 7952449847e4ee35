/** Identifies the cause of a failure: the violated invariant and what was seen, without the parts that differ from seed to seed. */
import type { Run } from '../../src/core/run.js';
import { userLine } from './source-lines.js';

/** Precedes the line of the user's code that threw. Signatures of saved cases may lack it. */
export const THROWN_AT = ' at ';
/** Reasons may contain any text of the program. */
const LENGTH_MAX = 160;

/** One line that all failures with one cause share: invariant and what was seen, or verdict and reason, without numbers and ids. */
export function signatureOf({ verdict, violations, reason }: Pick<Run, 'verdict' | 'violations' | 'reason'>): string {
  const [first] = violations;
  if (first !== undefined) return signature(first.invariant, first.seen);
  const where = verdict === 'crash' ? userLine(reason ?? '') : undefined;
  return `${signature(verdict, reason ?? '')}${where === undefined ? '' : `${THROWN_AT}${where}`}`;
}

/** The title of a group of failures: like the signature, as this run reported it. */
export function messageOf({ verdict, violations: [first], reason = '' }: Pick<Run, 'verdict' | 'violations' | 'reason'>): string {
  const [line = ''] = (first?.seen ?? reason).split('\n');
  const where = first === undefined && verdict === 'crash' ? userLine(reason) : undefined;
  return (
    `${first?.invariant ?? verdict}${line === '' ? '' : `: ${line}`}`.slice(0, LENGTH_MAX) +
    (where === undefined ? '' : `${THROWN_AT}${where}`)
  );
}

function signature(what: string, details: string): string {
  const [line = ''] = details.split('\n');
  const bare = abstracted(line);
  return bare === '' ? what : `${what}: ${bare}`.slice(0, LENGTH_MAX);
}

/** Ids of nodes, requests, actors and keys all contain digits. A list of them counts as one. */
function abstracted(text: string): string {
  return text
    .replace(/[\p{Cc}\p{Zl}\p{Zp}]/gu, ' ')
    .replace(/[\w.-]*\d[\w.-]*/g, '#')
    .replace(/#(?:, ?#)+/g, '#')
    .replace(/\bon the world\b/g, 'on #')
    .trim();
}
