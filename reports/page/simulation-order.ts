/** What a page asks of its simulator, and what it gets. */
import type { Case, Run } from '../../src/core/run.js';
import type { Failure } from './failure-facts.js';

export interface SimulationOrder extends Pick<Failure, 'reproduce' | 'normalKnobs' | 'rerun'> {
  readonly run: Case;
}

export type SimulationAnswer =
  /** `source` is the text of the page that shows the run; see page-source.ts. */
  | { readonly kind: 'done'; readonly run: Pick<Run, 'verdict' | 'violations' | 'traceHash'>; readonly source: string }
  | { readonly kind: 'refused'; readonly reason: string };
