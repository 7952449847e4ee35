/** What lasts for a while on a host: an incarnation, a pause, a call that waits for its answer, a subject that the host owns. */
import type { TraceEvent } from '../../src/core/trace.js';
import { hasTrait, subjectOf } from '../meanings.js';

export type SpanKind = 'runs' | 'paused' | 'waits' | 'owns';

export interface Span {
  readonly kind: SpanKind;
  readonly host: string;
  /** Index of the event with which it begins. */
  readonly from: number;
  /** Index of the event that ends it; -1 if it lasts until the end of the run. */
  readonly to: number;
  /** Only for `runs`: whether the process was killed or crashed. */
  readonly killed?: boolean;
}

interface Change {
  readonly kind: SpanKind;
  readonly begins: boolean;
  /** Distinguishes spans of one kind on one host, such as calls. */
  readonly key: string;
}

function changeOf(event: TraceEvent, subject: string | undefined): Change | undefined {
  const { type } = event.body;
  if (type === 'boot') return { kind: 'runs', begins: true, key: '' };
  if (type === 'pause' || type === 'resume') return { kind: 'paused', begins: type === 'pause', key: '' };
  if (hasTrait(event, 'begins-operation', 'ends-operation')) {
    return { kind: 'waits', begins: hasTrait(event, 'begins-operation'), key: event.meaning?.operation ?? '' };
  }
  if (subject === undefined || subjectOf(event) !== subject || !hasTrait(event, 'gains-subject', 'loses-subject')) return undefined;
  return { kind: 'owns', begins: hasTrait(event, 'gains-subject'), key: '' };
}

const ENDS: ReadonlySet<string> = new Set(['kill', 'crash', 'exit']);

/** @param subject what the failure is about; other subjects have no spans. */
export function spansOf(trace: readonly TraceEvent[], subject: string | undefined): readonly Span[] {
  const open = new Map<string, Span>();
  const spans: Span[] = [];
  const end = (name: string, to: number, killed?: boolean): void => {
    const span = open.get(name);
    if (span === undefined) return;
    open.delete(name);
    spans.push({ ...span, to, ...(killed === undefined ? {} : { killed }) });
  };
  for (const event of trace) {
    const { node: host, index, body } = event;
    if (ENDS.has(body.type)) {
      for (const [name, span] of open) if (span.host === host) end(name, index, span.kind === 'runs' ? body.type !== 'exit' : undefined);
      continue;
    }
    const change = changeOf(event, subject);
    if (change === undefined) continue;
    const name = JSON.stringify([host, change.kind, change.key]);
    if (!change.begins) end(name, index);
    else if (!open.has(name)) open.set(name, { kind: change.kind, host, from: index, to: -1 });
  }
  return [...spans, ...open.values()].sort((a, b) => a.from - b.from);
}
