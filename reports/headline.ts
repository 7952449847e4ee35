/** A failure in one sentence. */
import type { DrillStep, FailedAssertion, Run, Violation } from '../src/core/run.js';
import { isOfSimulation } from '../src/core/scenario-mode.js';
import { plainFinding } from './keyed-operations.js';
import { printable, printableLines } from './text.js';

const NOT_LINEARIZABLE = 'Violated: linearizability. A client got a result that no order of the operations can explain.';

const firstLine = (text: string): string => printableLines(text.trimStart()).split('\n')[0] ?? '';

export function headlineOf({ violations, reason, verdict, assertion, isUnhandledRejection, case: run }: Run): string {
  const [violation] = violations;
  // The statement of a simulation's history only names what the search has not found.
  if (violation?.invariant === 'linearizability' && violation.history?.stuck !== undefined && isOfSimulation(run)) return NOT_LINEARIZABLE;
  if (violation !== undefined) return violationHeadline(violation);
  if (assertion !== undefined) return printable(`An assertion failed in ${assertion.host}: ${assertion.summary}`);
  const text = firstLine(reason ?? verdict);
  return isUnhandledRejection === true ? text.replace(' crashed: ', ' crashed on an unhandled rejection: ') : text;
}

/** The verdict of a failed assertion is `crash`, which would mislead a reader. */
export const verdictText = ({ verdict, assertion }: Pick<Run, 'verdict' | 'assertion'>): string =>
  assertion === undefined ? verdict : 'failed assertion';

/** That of the failure which a report shows. */
export const assertionIn = ({ violations: [first], assertion }: Run): FailedAssertion | undefined =>
  first === undefined ? assertion : first.assertion;

/** The first sentence of the statement, up to a colon: what follows explains it. */
function violationHeadline({ invariant, statement, seen, assertion, sentence: ofSpec }: Violation): string {
  if (ofSpec !== undefined) return printable(`${ofSpec.replace(/^[a-z]+\b/, (word) => word.charAt(0).toUpperCase() + word.slice(1))}.`);
  if (invariant === 'assert') return firstLine(assertion?.summary ?? seen);
  const [sentence = ''] = statement.split(/[:.]\s/);
  return `Violated: ${printable(sentence.replace(/\.$/, ''))}.`;
}

const VERBS = { lost: 'lacks', duplicated: 'repeats', unexpected: 'has' } as const;

/** What was seen. The finding of a history knows no nodes, so this adds the one of its first value. */
export function seenText({ invariant, seen, history, sentence, wrongValues: [wrong] = [] }: Violation): string {
  // The headline has the sentence.
  if (sentence !== undefined) return seen.replace(`${sentence}: `, '');
  if (history === undefined || wrong?.node === undefined) return plainFinding(invariant, seen);
  return `${wrong.node} ${VERBS[wrong.kind]} ${wrong.value} (${seen})`;
}

export const stepText = ({ drill, name, lines = [] }: DrillStep): string =>
  `'${name}' of ${drill}${lines.length === 0 ? '' : `, at ${lines.join(', called from ')}`}`;
