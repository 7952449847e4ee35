/** Says what a weak checker has found: as text, as JSON and for a page. */
import { counted, printable } from '../../reports/text.js';
import type { HistoryEvent, Invocation, Undecided } from '../../src/checkers/histories/history.js';
import { mayBeLinearizable, passesIfLinearizable } from '../../src/checkers/histories/history-models.js';
import { documentValue } from '../../src/checkers/linearizability/value-text.js';
import { checkWeak, UNREAD, type WeakModelName, type WeakResult } from '../../src/checkers/weak/check-weak.js';
import { byValue, evidenceOf, type Finding, hasFailed, hasSucceeded, type WeakInput } from '../../src/checkers/weak/weak-checker.js';
import { type HistoryReport, shortTitle } from './history-report.js';

/** Findings of each kind, and operations of each finding, that the text shows; --json has all of them. */
const SHOWN_MAX = 5;

const VERDICTS = { yes: 'valid', no: 'not valid', unknown: 'unknown' } as const;

const undecidedText = ({ reason, remedy }: Undecided): string => `Too little was checked: ${reason}. ${remedy}`;

const placeOf = ({ file, line }: HistoryEvent): string => `line ${line}${file === undefined ? '' : ` of ${file}`}`;

function linesOf(findings: readonly Finding[], remark: string): readonly string[] {
  return [...byValue(findings, ({ kind }) => kind).values()].flatMap((own) => [
    `${own.length} ${own[0].kind}${remark}:`,
    ...own.slice(0, SHOWN_MAX).map(({ text, invocations }) => {
      const places = invocations.slice(-SHOWN_MAX).map(({ call }) => placeOf(call));
      return `  ${text} (${places.join(', ')})`;
    }),
    ...(own.length > SHOWN_MAX ? [`  and ${own.length - SHOWN_MAX} more`] : []),
  ]);
}

const findingDocument = ({ kind, value, text, invocations }: Finding): object => ({
  kind,
  value: documentValue(value),
  text,
  operations: invocations.map(({ call: { file, line } }) => ({ ...(file === undefined ? {} : { file }), line })),
});

function outcomesOf(invocations: readonly Invocation[]): Readonly<Record<'ok' | 'failed' | 'unknown', number>> {
  const ok = invocations.filter(hasSucceeded).length;
  const failed = invocations.filter(hasFailed).length;
  return { ok, failed, unknown: invocations.length - ok - failed };
}

/** @param fileNotes sentences about the files. */
export function weakReport(model: string, input: WeakInput, result: WeakResult, fileNotes: readonly string[]): HistoryReport {
  const { verdict, statement, violations, allowed, whyUndecided } = result;
  const outcomes = outcomesOf(input.invocations);
  const notes = [...fileNotes, ...(whyUndecided === undefined ? [] : [undecidedText(whyUndecided)])];
  const counts = `${counted(input.invocations.length, 'operation')}: ${outcomes.ok} ok, ${outcomes.failed} failed, ${outcomes.unknown} unknown`;
  const lines = [
    `${input.file}: ${VERDICTS[verdict]} as ${model} (${counts})`,
    ...notes,
    ...(verdict === 'no' ? [`Expected: ${statement}.`] : []),
    ...linesOf(violations, ''),
    ...linesOf(allowed, ', which is allowed'),
  ];
  const [worst] = violations;
  return {
    verdict,
    document: {
      verdict: VERDICTS[verdict],
      operations: outcomes.ok + outcomes.unknown,
      steps: 0,
      outcomes,
      violations: violations.map(findingDocument),
      allowed: allowed.map(findingDocument),
      ...(notes.length === 0 ? {} : { notes }),
      ...(whyUndecided === undefined ? {} : { reason: whyUndecided.reason }),
    },
    text: `${lines.map(printable).join('\n  ')}\n`,
    page: {
      verdict: whyUndecided === undefined ? `${VERDICTS[verdict]} as ${model}` : `not decided: ${whyUndecided.reason}`,
      isValid: verdict === 'yes',
      about: [`${shortTitle(input.file)} has ${counts}.`, ...notes].join(' '),
      ...(worst === undefined ? {} : { evidence: evidenceOf(worst) }),
    },
  };
}

/**
 * Some weak models have the verdicts and fields of linearizability, except for a history that only the weak checker accepts, or that leaves a
 * loss open.
 * @param needsDocument if false, no order is searched only for the fields of the JSON document
 */
export async function weakOrOrderReport(
  model: WeakModelName,
  input: WeakInput,
  fileNotes: readonly string[],
  checkOrder: () => Promise<HistoryReport>,
  needsDocument: boolean,
): Promise<HistoryReport> {
  const result = checkWeak(model, input);
  const weak = weakReport(model, input, result, fileNotes);
  const isOrderShown = mayBeLinearizable(model, result) || (needsDocument && passesIfLinearizable(model) && weak.verdict === 'no');
  if (!isOrderShown) return weak;
  const order = await checkOrder();
  if (order.verdict !== 'yes')
    return order.verdict === 'no' && weak.verdict === 'no' ? { ...weak, document: { ...weak.document, ...order.document } } : weak;
  if (weak.verdict === 'yes') return order;
  const unread = undecidedText(UNREAD);
  return {
    ...order,
    whyUnchecked: result.whyOrderIsNotEnough,
    text: `${order.text}  ${unread}\n`,
    document: { ...order.document, notes: [...fileNotes, unread] },
    page: { ...order.page, about: `${order.page.about} ${unread}` },
  };
}
