/** What `check-history` says about a history, whatever it checked. */
import { basename } from 'node:path';
import type { HistoryResult } from '../../reports/page/history-page.js';
import { printable } from '../../reports/text.js';
import type { Invocation, Undecided } from '../../src/checkers/histories/history.js';

/** The names of the files without their folders, which a page does not show to others. */
export const shortTitle = (title: string): string =>
  title
    .split(', ')
    .map((file) => basename(file))
    .join(', ');

export interface HistoryReport {
  readonly verdict: 'yes' | 'no' | 'unknown';
  /** The JSON document. */
  readonly document: object;
  /** Several lines, for people. */
  readonly text: string;
  readonly page: HistoryResult;
  /** Present if the verdict `yes` would say nothing about the system. */
  readonly whyUnchecked?: Undecided | undefined;
}

const NO_SUCCESS: Undecided = { reason: 'no operation succeeded', remedy: 'Record a history in which clients get responses.' };
/** In these models, it says enough whether an operation has succeeded. */
const WITHOUT_VALUES: readonly string[] = ['mutex', 'lock', 'rate-limit'];
const NO_VALUE: Undecided = { reason: 'no entry has a value', remedy: 'Record inputs and results in the field value.' };

/** Why a pass of this history would say nothing, whatever its model. */
export function whyEmpty(model: string, invocations: readonly Invocation[]): Undecided | undefined {
  if (!invocations.some(({ answer }) => answer?.type === 'ok')) return NO_SUCCESS;
  const hasValue = invocations.some(({ call, answer = call }) => 'value' in call.fields || 'value' in answer.fields);
  return hasValue || WITHOUT_VALUES.includes(model) ? undefined : NO_VALUE;
}

export function uncheckedReport(title: string, { document }: HistoryReport, fileNotes: readonly string[], why: Undecided): HistoryReport {
  const { reason, remedy } = why;
  const notes = [...fileNotes, `${reason.charAt(0).toUpperCase()}${reason.slice(1)}, so a pass would say nothing. ${remedy}`];
  return {
    verdict: 'unknown',
    document: { ...document, verdict: 'unknown', reason, notes },
    text: `${[`${title}: unknown`, ...notes].map(printable).join('\n  ')}\n`,
    page: { verdict: `not decided: ${reason}`, isValid: false, about: [`${shortTitle(title)}:`, ...notes].join(' ') },
  };
}
