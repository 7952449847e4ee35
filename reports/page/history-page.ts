/** The page of `check-history`: whether a recorded history has a valid order, and where it has none, which operations contradict each other. */
import type { HistoryEvidence } from '../../src/core/run.js';
import { escaped, htmlOf } from './document.js';
import type { PageAssets } from './failure-page.js';

export interface HistoryResult {
  /** Such as `not linearizable`. */
  readonly verdict: string;
  readonly isValid: boolean;
  /** What was checked, in one sentence. */
  readonly about: string;
  readonly evidence?: HistoryEvidence;
}

export const historyPage = (result: HistoryResult, { style, script }: PageAssets): string =>
  htmlOf({
    title: `History: ${result.verdict}`,
    body: `<div id="page"><h1>The history is ${escaped(result.verdict)}</h1><p>${escaped(result.about)}</p></div>`,
    style,
    script,
    data: { history: JSON.stringify(result) },
  });
