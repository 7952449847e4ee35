/** A failure in one sentence. */
import type { Run, Violation } from '../src/core/run.js';
import { printable } from './text.js';

export function headlineOf({ violations, reason, verdict }: Run): string {
  const [violation] = violations;
  if (violation !== undefined) return violationHeadline(violation);
  return printable((reason ?? verdict).split('\n')[0] ?? '');
}

/** The first sentence of the statement, up to a colon: what follows explains it. */
function violationHeadline({ invariant, statement, seen }: Violation): string {
  if (invariant === 'assert') return printable(seen);
  const [sentence = ''] = statement.split(/[:.]\s/);
  return `Violated: ${printable(sentence.replace(/\.$/, ''))}.`;
}

const VERBS = { lost: 'lacks', duplicated: 'repeats', unexpected: 'has' } as const;

/** What was seen. The finding of a history knows no nodes, so this adds the one of its first value. */
export function seenText({ seen, history, wrongValues: [wrong] = [] }: Violation): string {
  return history === undefined || wrong?.node === undefined ? seen : `${wrong.node} ${VERBS[wrong.kind]} ${wrong.value} (${seen})`;
}
