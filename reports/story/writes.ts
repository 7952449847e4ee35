/**
 * Selects the writes that led to a wrong value. A write belongs to a piece of work, whose events share a link, such as the id of a request.
 * That work was begun or retried by other work, and so on back to a client.
 */
import type { TraceEvent } from '../../src/core/trace.js';
import { hasTrait, linksOf, subjectOf } from '../meanings.js';

/** The latest writes of all subjects together. */
export const WRITES_MAX = 4;
/** Pieces of work behind one write: nested calls, and retries under another name. */
const WORKS_MAX = 8;
const RETRIES_MAX = 3;
/** Causes between a write and the start of its work. Most are reads. */
const STEPS_BACK_MAX = 40;

const hasFailed = ({ body }: TraceEvent): boolean => 'outcome' in body && body.outcome !== 'ok';

class Works {
  readonly #trace: readonly TraceEvent[];
  readonly #byLink = new Map<string, TraceEvent[]>();

  /** @param trace up to the failure */
  constructor(trace: readonly TraceEvent[]) {
    this.#trace = trace;
    for (const event of trace) {
      for (const link of linksOf(event)) {
        const events = this.#byLink.get(link) ?? [];
        events.push(event);
        this.#byLink.set(link, events);
      }
    }
  }

  /** The write, what it wrote, and the start and the retries of each piece of work behind it. The nearest come first. */
  behind(write: TraceEvent): readonly TraceEvent[] {
    const causes = this.#causesOf(write);
    const start = causes.findIndex((event) => hasTrait(event, 'begins-work'));
    const parts = causes.slice(0, Math.max(0, start)).filter((event) => subjectOf(event) === subjectOf(write));
    const shown = [write, ...parts.filter((event) => hasTrait(event, 'part-of-write'))];

    const links = new Set(linksOf(write));
    for (const link of links) {
      if (links.size > WORKS_MAX + linksOf(write).length) break;
      const work = this.#byLink.get(link) ?? [];
      const before = work.filter(({ index }) => index < write.index);
      shown.push(...before.filter((event) => hasTrait(event, 'begins-operation', 'begins-call', 'begins-work')));
      shown.push(...before.filter((event) => event === work[0] && hasTrait(event, 'part-of-write')));
      shown.push(...before.filter((event) => hasTrait(event, 'retries')).slice(-RETRIES_MAX));
      const [first] = work;
      const parent = first && this.#parentOf(link, first);
      if (first === undefined || parent === undefined) continue;
      // A retry under another name, which is how a write happens twice.
      if (parent !== first && hasFailed(parent)) shown.push(parent, first);
      for (const other of linksOf(parent)) links.add(other);
    }
    return shown;
  }

  /** The event of other work that began this one. */
  #parentOf(link: string, first: TraceEvent): TraceEvent | undefined {
    if (hasTrait(first, 'begins-operation')) return undefined;
    if (linksOf(first).some((other) => other !== link)) return first;
    const causes = this.#causesOf(first).filter(({ node }) => node === first.node);
    // What happened before a client's operation belongs to its earlier ones.
    if (hasTrait(first, 'begins-call')) return causes.slice(0, 1).find((cause) => hasTrait(cause, 'begins-operation'));
    const isOwn = (event: TraceEvent): boolean => event.node === first.node && subjectOf(event) === subjectOf(first);
    // The subject calls another one, as a part of the work that it began last.
    if (hasTrait(first, 'part-of-write'))
      return this.#trace.findLast((event) => event.index < first.index && isOwn(event) && hasTrait(event, 'begins-work'));
    return causes.slice(0, 1).find((cause) => isOwn(cause) && hasFailed(cause));
  }

  #causesOf(event: TraceEvent): readonly TraceEvent[] {
    const causes: TraceEvent[] = [];
    const offset = this.#trace[0]?.index ?? 0;
    for (let cause = this.#trace[event.cause - offset]; cause !== undefined; cause = this.#trace[cause.cause - offset]) {
      if (causes.push(cause) === STEPS_BACK_MAX) break;
    }
    return causes;
  }
}

/**
 * The events to show for each of the latest writes of these subjects, the latest write first.
 * @param trace up to the failure
 */
export function writesOf(trace: readonly TraceEvent[], subjects: ReadonlySet<string>): readonly (readonly TraceEvent[])[] {
  const writes = trace.filter((event) => hasTrait(event, 'changes-subject') && subjects.has(subjectOf(event) ?? ''));
  if (writes.length === 0) return [];
  const works = new Works(trace);
  return writes
    .slice(-WRITES_MAX)
    .reverse()
    .map((write) => works.behind(write));
}
