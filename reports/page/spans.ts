/** What lasts for a while on a host: an incarnation, a pause, a call that waits for its answer, an actor that the host owns. */
import type { TraceEvent } from '../../src/core/trace.js';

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

const textOf = (event: TraceEvent, name: string): string => {
  const value = (event.body as unknown as Readonly<Record<string, unknown>>)[name];
  return typeof value === 'string' || typeof value === 'number' ? String(value) : '';
};

/** Events of the actor runtime after which a host owns an actor, or no longer does. */
const OWNERSHIP: Readonly<Record<string, boolean>> = {
  'claim.commit': true,
  'claim.release': false,
  'lease.lost': false,
  'lease.expire-local': false,
  'activate.drop': false,
};

/** Calls: the event that begins one, and those that end it; `key` is the field that both have. */
const CALLS: Readonly<Record<string, { readonly begins: boolean; readonly key: string }>> = {
  'op.invoke': { begins: true, key: 'op' },
  'op.ok': { begins: false, key: 'op' },
  'op.fail': { begins: false, key: 'op' },
  'op.info': { begins: false, key: 'op' },
};

function changeOf(event: TraceEvent, subject: string | undefined): Change | undefined {
  const { type } = event.body;
  if (type === 'boot') return { kind: 'runs', begins: true, key: '' };
  if (type === 'pause' || type === 'resume') return { kind: 'paused', begins: type === 'pause', key: '' };
  const call = Object.hasOwn(CALLS, type) ? CALLS[type] : undefined;
  if (call !== undefined) return { kind: 'waits', begins: call.begins, key: textOf(event, call.key) };
  const owns = Object.hasOwn(OWNERSHIP, type) ? OWNERSHIP[type] : undefined;
  if (owns === undefined || subject === undefined || textOf(event, 'actor') !== subject) return undefined;
  return { kind: 'owns', begins: owns, key: '' };
}

const ENDS: ReadonlySet<string> = new Set(['kill', 'crash', 'exit']);

/** @param subject the actor that the failure is about; other actors have no spans. */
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
