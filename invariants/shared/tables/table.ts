/** Makes one invariant of many rows. */
import type { Checker, Invariant, Knobs } from '../../../src/core/invariant.js';
import type { Micros } from '../../../src/core/ports.js';
import type { TraceEvent } from '../../../src/core/trace.js';
import { bodyOf, type EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import { MEMBER_TYPES, Members } from '../members.js';
import { NodeSettings } from '../node-settings.js';
import { Truth, TRUTH_TYPES } from '../truth.js';
import { applied, type EventType, type Facts, type Row, type RowChecker, type Verdict } from './row.js';
import { isUndisturbedAfter } from '../undisturbed.js';

const FACT_TYPES: ReadonlySet<EventType> = new Set([...TRUTH_TYPES, ...MEMBER_TYPES, 'node.settings' as const]);
/** A cluster that does nothing else still renews its leases and reads its list of members. */
const SIGNS_OF_TIME: readonly EventType[] = ['database', 'lease.renew'];
const TICK_MICROS: Micros = 200_000;

export interface TableDesign extends Pick<Invariant, 'id' | 'statement'> {
  readonly rows: readonly Row[];
  /** What the rows with each id state together. */
  readonly names: Readonly<Record<string, string>>;
}

function factsOf(knobs: Knobs, messageMicros: Micros | undefined): Facts {
  const truth = new Truth(messageMicros);
  const bookkeeping = { truth, members: new Members(truth), settings: new NodeSettings() };
  return { ...bookkeeping, knobs, messageMicros, comparisons: 0, isUndisturbed: !truth.isSlow };
}

class TableChecker implements Checker {
  readonly exercisedRows = new Set<string>();
  readonly #rows: readonly Row[];
  /** The places of the rows that read each type. */
  readonly #readers: ReadonlyMap<string, readonly number[]>;
  readonly #facts: Facts;
  readonly #checkers: readonly RowChecker[];
  #nextTickMicros: Micros;

  constructor({ rows }: TableDesign, readers: ReadonlyMap<string, readonly number[]>, facts: Facts, withinBudget: boolean) {
    // Ticks find a lack of progress.
    this.#nextTickMicros = withinBudget ? 0 : Number.POSITIVE_INFINITY;
    this.#rows = rows;
    this.#readers = readers;
    this.#facts = facts;
    this.#checkers = rows.map((row) => row.start(facts));
  }

  get comparisons(): number {
    return this.#facts.comparisons + this.#facts.settings.comparisons;
  }

  observe(event: TraceEvent): Verdict {
    const late = event.at >= this.#nextTickMicros ? this.#tick(event) : undefined;
    if (late !== undefined) return late;
    if (FACT_TYPES.has(event.body.type as EventType)) this.#learn(event, bodyOf(event));
    for (const at of this.#readers.get(event.body.type) ?? []) {
      const before = this.comparisons;
      const violation = applied(this.#checkers[at]?.on ?? {}, event);
      const id = this.#rows[at]?.id;
      if (id !== undefined && this.comparisons > before) this.exercisedRows.add(id);
      if (violation !== undefined) return this.#named(at, violation);
    }
    return undefined;
  }

  #tick(event: TraceEvent): Verdict {
    this.#nextTickMicros = event.at + TICK_MICROS;
    for (const [at, checker] of this.#checkers.entries()) {
      const violation = checker.tick?.(event);
      if (violation !== undefined) return this.#named(at, violation);
    }
    return undefined;
  }

  #learn(event: TraceEvent, body: EventBody): void {
    const facts = this.#facts;
    if (facts.truth.observe(event)) facts.isUndisturbed = isUndisturbedAfter(event, facts.isUndisturbed, facts.truth, facts.knobs);
    facts.members.observe(event, body);
    facts.settings.observe(event);
  }

  #named(at: number, violation: NonNullable<Verdict>): Verdict {
    const { id, statement } = this.#rows[at] as Row; // each checker has its row
    return { ...violation, statement, ...(id === undefined ? {} : { invariant: id }) };
  }
}

export function table(design: TableDesign): Invariant<EventBody> {
  const { id, statement, rows, names } = design;
  const readers = new Map<string, number[]>();
  const facts = factsOf({}, undefined);
  for (const [at, row] of rows.entries()) {
    for (const type of Object.keys(row.start(facts).on)) readers.set(type, [...(readers.get(type) ?? []), at]);
  }
  return {
    id,
    statement,
    kind: 'always',
    eventTypes: [...new Set([...FACT_TYPES, ...SIGNS_OF_TIME, ...(readers.keys() as Iterable<EventType>)])],
    start: (knobs = {}, messageMicros, withinBudget = true) =>
      new TableChecker(design, readers, factsOf(knobs, messageMicros), withinBudget),
    rows: {
      statements: Object.fromEntries(Object.entries(names).filter(([name]) => rows.some((row) => row.id === name))),
      only: (keeps) => table({ ...design, rows: rows.filter((row) => keeps(row.id ?? id)) }),
    },
  };
}
