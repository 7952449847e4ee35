/** Says which anomalies a history of transactions has: as text, as JSON and for a page. */
import { type HistoryEvent, type Invocation, ONLY_UPDATES } from '../../src/checkers/histories/history.js';
import { anomalySentences, anomalyTitle, type CheckedTransactions } from '../../src/checkers/histories/transaction-history.js';
import { documentValue, valueText } from '../../src/checkers/linearizability/value-text.js';
import type { Anomaly, ConsistencyModel } from '../../src/checkers/transactions/transaction.js';
import { counted, printable } from '../../reports/text.js';
import { type HistoryReport, shortTitle } from './history-report.js';

/** Anomalies shown in the text; the JSON document has all. */
const SHOWN_MAX = 5;

export function anomalyReport(
  title: string,
  { result, operations, hasCompared, invocationOf, evidence }: CheckedTransactions,
  notes: readonly string[],
  consistency: ConsistencyModel,
): HistoryReport {
  const { verdict, anomalies, permitted, steps } = result;
  const words = { yes: consistency, no: `not ${consistency}`, unknown: 'unknown' }[verdict];
  const permittedNames = [...new Set(permitted.map(({ name }) => name))];
  const lines = [
    `${title}: ${words} (${counted(operations, 'transaction')}, ${counted(steps, 'step')} of search)`,
    ...notes.map((note) => `  ${note}`),
    ...anomalies.slice(0, SHOWN_MAX).flatMap((anomaly) => anomalyLines(anomaly, invocationOf)),
    ...(anomalies.length > SHOWN_MAX
      ? [`  ${counted(anomalies.length - SHOWN_MAX, 'more anomaly').replace('anomalys', 'anomalies')}: see --json`]
      : []),
    ...(permittedNames.length === 0 ? [] : [`  It also has anomalies that ${consistency} permits: ${permittedNames.join(', ')}.`]),
    ...(verdict === 'unknown' ? ['  The search reached a bound. Raise --steps, or let the test read every key at its end.'] : []),
  ];
  return {
    verdict,
    whyUnchecked: hasCompared ? undefined : ONLY_UPDATES,
    text: `${lines.map(printable).join('\n')}\n`,
    document: {
      verdict: words,
      consistency,
      operations,
      steps,
      ...(notes.length === 0 ? {} : { notes }),
      anomalies: anomalies.map((anomaly) => anomalyDocument(anomaly, invocationOf)),
      permitted: permittedNames,
    },
    page: {
      verdict: verdict === 'unknown' ? 'not decided: the search reached its bound' : words,
      isValid: verdict === 'yes',
      about: [`${shortTitle(title)} has ${counted(operations, 'transaction')}.`, ...notes].join(' '),
      ...(evidence === undefined ? {} : { evidence }),
    },
  };
}

function anomalyLines(anomaly: Anomaly, invocationOf: CheckedTransactions['invocationOf']): readonly string[] {
  return [
    `  ${anomalyTitle(anomaly)}`,
    ...anomaly.transactions.map((index, at) => `    T${at + 1} = ${transactionText(invocationOf(index))}`),
    ...anomalySentences(anomaly).map((sentence) => `    ${sentence}`),
  ];
}

/** The answer has what was read. */
const shownOf = ({ call, answer }: Invocation): HistoryEvent => (answer?.type === 'ok' && answer.value !== null ? answer : call);

function transactionText(invocation: Invocation): string {
  const { call, answer } = invocation;
  const place = `line ${call.line}${call.file === undefined ? '' : ` of ${call.file}`}`;
  const outcome = answer?.type === 'ok' ? '' : answer?.type === 'fail' ? ', which failed' : ', whose result is unknown';
  return `${place}: process ${call.process} ${valueText(shownOf(invocation).value)}${outcome}`;
}

const anomalyDocument = (anomaly: Anomaly, invocationOf: CheckedTransactions['invocationOf']): object => ({
  name: anomaly.name,
  needsRealtime: anomaly.needsRealtime,
  ...(anomaly.needsSession === true ? { needsSession: true } : {}),
  transactions: anomaly.transactions.map((index) => {
    const invocation = invocationOf(index);
    const { file, line, process } = invocation.call;
    return { ...(file === undefined ? {} : { file }), line, process, value: documentValue(shownOf(invocation).value) };
  }),
  reasons: anomalySentences(anomaly),
});
