/** What `check-history` says about a history, whatever it checked. */
import { basename } from 'node:path';
import type { HistoryResult } from '../../reports/page/history-page.js';
import { printable } from '../../reports/text.js';
import type { Invocation } from '../../src/checkers/histories/history.js';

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
}

const UNCHECKED = {
  'no operation succeeded': 'No operation succeeded, so no result was checked. Record a history in which clients get responses.',
  'no entry has a value': 'No entry has the field value, so no result was checked. Record inputs and results in that field.',
} as const;

type Unchecked = keyof typeof UNCHECKED;

/** Why a pass of this history would say nothing about the system. */
export function whyUnchecked(model: string, invocations: readonly Invocation[]): Unchecked | undefined {
  if (!invocations.some(({ answer }) => answer?.type === 'ok')) return 'no operation succeeded';
  const hasValue = invocations.some(({ call, answer = call }) => 'value' in call.fields || 'value' in answer.fields);
  return hasValue || model === 'mutex' ? undefined : 'no entry has a value';
}

export function uncheckedReport(
  title: string,
  { document }: HistoryReport,
  fileNotes: readonly string[],
  reason: Unchecked,
): HistoryReport {
  const notes = [...fileNotes, UNCHECKED[reason]];
  return {
    verdict: 'unknown',
    document: { ...document, verdict: 'unknown', reason, notes },
    text: `${[`${title}: unknown`, ...notes].map(printable).join('\n  ')}\n`,
    page: { verdict: `not decided: ${reason}`, isValid: false, about: [`${shortTitle(title)}:`, ...notes].join(' ') },
  };
}
