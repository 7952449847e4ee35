/** A failure in one sentence. */
import type { Case, DrillStep, FailedAssertion, Run, Violation } from '../src/core/run.js';
import { isOfSimulation } from '../src/core/scenario-mode.js';
import { printable, printableLines } from './text.js';

const NOT_LINEARIZABLE = 'linearizability. A client got a result that no order of the operations can explain.';

const firstLine = (text: string): string => printableLines(text.trimStart()).split('\n')[0] ?? '';

export function headlineOf({ violations, reason, verdict, assertion, uncaught, isUnhandledRejection, case: run }: Run): string {
  const [violation] = violations;
  if (violation !== undefined) return labelOf(violation) + claimOf(violation, run);
  if (assertion !== undefined) return printable(`An assertion failed in ${assertion.host}: ${assertion.summary}`);
  if (uncaught !== undefined && isUnhandledRejection === true)
    return firstLine(`${uncaught.host} crashed on an unhandled rejection: ${uncaught.line}`);
  return firstLine(reason ?? verdict);
}

/** The verdict of a failed assertion is `crash`, which would mislead a reader. */
export const verdictText = ({ verdict, assertion }: Pick<Run, 'verdict' | 'assertion'>): string =>
  assertion === undefined ? verdict : 'failed assertion';

/** That of the failure which a report shows. */
export const assertionIn = ({ violations: [first], assertion }: Run): FailedAssertion | undefined =>
  first === undefined ? assertion : first.assertion;

/** What does not hold. A statement is shortened to its first sentence, or to the part before a colon. */
export function claimOf({ invariant, statement, seen, assertion, history, sentence: ofSpec }: Violation, run: Case): string {
  // The statement of a simulation's history only names what the search has not found.
  if (invariant === 'linearizability' && history?.stuck !== undefined && isOfSimulation(run)) return NOT_LINEARIZABLE;
  if (ofSpec !== undefined) return printable(`${ofSpec.replace(/^[a-z]+\b/, (word) => word.charAt(0).toUpperCase() + word.slice(1))}.`);
  if (invariant === 'assert') return firstLine(assertion?.summary ?? seen);
  const [sentence = ''] = statement.split(/[:.]\s/);
  return `${printable(sentence.replace(/\.$/, ''))}.`;
}

/** The message of an assertion and the comment of a spec already say that something is wrong. */
const labelOf = ({ invariant, sentence }: Violation): string => (invariant === 'assert' || sentence !== undefined ? '' : 'Violated: ');

const VERBS = { lost: 'lacks', duplicated: 'repeats', unexpected: 'has' } as const;

/** What was seen. The finding of a history knows no nodes, so this adds the one of its first value. */
export function seenText({ seen, seenAfterSentence, history, wrongValues: [wrong] = [] }: Violation): string {
  // The headline has the sentence.
  if (seenAfterSentence !== undefined) return seenAfterSentence;
  if (history === undefined || wrong?.node === undefined) return seen;
  return `${wrong.node} ${VERBS[wrong.kind]} ${wrong.value} (${seen})`;
}

export const stepText = ({ drill, name, lines = [] }: DrillStep): string =>
  `'${name}' of ${drill}${lines.length === 0 ? '' : `, at ${lines.join(', called from ')}`}`;
