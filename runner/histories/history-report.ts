/** What `check-history` says about a history, whatever it checked. */
import { basename } from 'node:path';
import type { HistoryResult } from '../../reports/page/history-page.js';
import { printable } from '../../reports/text.js';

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

/** For a history in which no operation succeeded. Every model allows it, so a pass would say nothing about the system. */
export function uncheckedReport(title: string, { document }: HistoryReport, fileNotes: readonly string[]): HistoryReport {
  const reason = 'no operation succeeded';
  const notes = [...fileNotes, 'No operation succeeded, so no result was checked. Record a history in which clients get responses.'];
  return {
    verdict: 'unknown',
    document: { ...document, verdict: 'unknown', reason, notes },
    text: `${[`${title}: unknown`, ...notes].map(printable).join('\n  ')}\n`,
    page: { verdict: `not decided: ${reason}`, isValid: false, about: [`${shortTitle(title)}:`, ...notes].join(' ') },
  };
}
