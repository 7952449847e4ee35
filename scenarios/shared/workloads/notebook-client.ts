/** A client of notebooks (`notebook-actors.ts`): appends notes, reads them, and migrates notebooks. */
import type { KelpieErrorCode } from '../../../src/kelpie/values/errors.js';
import type { ActorRef } from '../../../src/kelpie/values/ids.js';
import type { Json } from '../../../src/kelpie/values/json.js';
import { CALL_DEPTH_MAX } from '../../../src/kelpie/settings/limits.js';
import type { Micros, Random } from '../../../src/core/ports.js';
import { SECOND } from '../../../src/core/time.js';
import { hasFormOf, isExactly, mustFail } from './answer-checks.js';
import { type HistoryEntry, MIGRATION_REFUSALS, combineOutcomes, type Outcome, LONG_DEADLINE_MICROS } from './history.js';
import type { WorkloadClient } from '../builders/kelpie-scenario.js';
import type { ClientContext } from '../builders/kelpie-system.js';
import { diary, type BlindNote, type Consult, notebook, type NotebookView, type SlowNote, type Spoil } from './notebook-actors.js';
import type { BaseOperation, OperationSlot } from './draw-operations.js';

/** An operation on notebooks. `book` is an actor: `notebook:b1`, `diary:d1`. */
export type NotebookOperation = BaseOperation &
  (
    | { readonly kind: 'write'; readonly book: string; readonly reads: number }
    /** A note that is appended without reading any key. */
    | { readonly kind: 'jot'; readonly book: string }
    /** A note that takes this long between a read and the writes. */
    | { readonly kind: 'ponder'; readonly book: string; readonly micros: Micros }
    /** A slow note under an id of the client's choice, sent again after every failure until it succeeds. */
    | { readonly kind: 'insist'; readonly book: string; readonly micros: Micros }
    /** One request, sent several times at once. */
    | { readonly kind: 'repeat'; readonly book: string; readonly times: number }
    /** One request, sent again this long after its answer. */
    | { readonly kind: 'resend'; readonly book: string; readonly micros: Micros }
    /** Different requests at once. */
    | { readonly kind: 'burst'; readonly book: string; readonly times: number; readonly reads: number }
    /** One note in each of these notebooks, all at once. */
    | { readonly kind: 'round'; readonly books: readonly string[] }
    /** An invocation that fails after it has written. */
    | { readonly kind: 'spoil'; readonly book: string; readonly how: Spoil['how'] }
    | ({ readonly kind: 'consult'; readonly book: string } & Consult)
    | { readonly kind: 'read'; readonly book: string }
    /** A chain of calls. `path` has the ids of the notebooks. */
    | { readonly kind: 'relay'; readonly path: readonly string[]; readonly fanOut?: number }
    | { readonly kind: 'migrate'; readonly book: string; readonly to: string }
  );

/** Three of four times a note with fewer than `readsBelow` reads, otherwise a read of the notebook. */
export const drawNoteOrRead = (random: Random, slot: OperationSlot, book: string, readsBelow: number): NotebookOperation =>
  random.chance(3, 4) ? { ...slot, kind: 'write', book, reads: random.int(readsBelow) } : { ...slot, kind: 'read', book };

/** The actor that `notebook:b1` names. */
function bookRef(book: string): ActorRef {
  const [namespace, id = ''] = book.split(':');
  return namespace === 'diary' ? diary(id) : notebook(id);
}

/** The error with which each kind of failing invocation ends. */
const SPOILT: Readonly<Record<Spoil['how'], KelpieErrorCode>> = { refuse: 'invalid-argument', panic: 'actor-error' };

export class NotebookClient implements WorkloadClient<NotebookOperation> {
  readonly #context: ClientContext;
  readonly #callDepth: number;

  constructor(context: ClientContext, callDepth = CALL_DEPTH_MAX) {
    this.#callDepth = callDepth;
    this.#context = context;
  }

  async perform(operation: NotebookOperation): Promise<void> {
    const { client, history } = this.#context;
    const { op, deadlineMicros } = operation;
    switch (operation.kind) {
      case 'write':
        return this.#write(operation.book, op, operation.reads, deadlineMicros);
      case 'jot': {
        const { book } = operation;
        await history.record({ op, kind: 'write', args: { book }, writes: [book], answer: isExactly(null) }, () =>
          client.invoke(bookRef(book), 'jot', { op } satisfies BlindNote, { deadlineMicros }),
        );
        return;
      }
      case 'ponder': {
        const { book, micros } = operation;
        await history.record({ op, kind: 'write', args: { book }, writes: [book], answer: isExactly(null) }, () =>
          client.invoke(bookRef(book), 'ponder', { op, micros } satisfies SlowNote, { deadlineMicros }),
        );
        return;
      }
      case 'insist': {
        const { book, micros } = operation;
        await history.record({ op, kind: 'write', args: { book }, writes: [book], answer: isExactly(null) }, async () => {
          for (;;) {
            const outcome = await client.invoke(bookRef(book), 'ponder', { op, micros } satisfies SlowNote, {
              requestId: op,
              deadlineMicros: LONG_DEADLINE_MICROS,
            });
            if (outcome.kind === 'ok') return outcome;
            await this.#context.platform.clock.sleep(SECOND);
          }
        });
        return;
      }
      case 'burst': {
        const { book, reads } = operation;
        const names = Array.from({ length: operation.times }, (_, i) => `${op}.${i + 1}`);
        await Promise.all(names.map((name) => this.#write(book, name, reads, deadlineMicros)));
        return;
      }
      case 'round':
        await Promise.all(operation.books.map((book, i) => this.#write(book, `${op}.${i + 1}`, 0, deadlineMicros)));
        return;
      case 'repeat':
      case 'resend': {
        const { book } = operation;
        const entry = { op, kind: 'write', args: { book }, writes: [book], answer: isExactly(null) };
        const send = (): Promise<Outcome<Json>> =>
          client.invoke(bookRef(book), 'write', { op, reads: 0 }, { requestId: op, deadlineMicros });
        await history.record(entry, async () =>
          combineOutcomes(
            operation.kind === 'repeat'
              ? await Promise.all(Array.from({ length: operation.times }, send))
              : [await send(), await this.#context.platform.clock.sleep(operation.micros).then(send)],
          ),
        );
        return;
      }
      case 'spoil': {
        const { book, how } = operation;
        await history.record({ op, kind: 'spoil', args: { book, how }, refusals: [SPOILT[how]], answer: mustFail }, () =>
          client.invoke(bookRef(book), 'spoil', { op, how } satisfies Spoil, { deadlineMicros }),
        );
        return;
      }
      case 'consult': {
        const { book, other, micros, refuses } = operation;
        const expected = refuses
          ? { kind: 'spoil', refusals: [SPOILT.refuse], answer: mustFail }
          : { kind: 'write', writes: [book], answer: isExactly(null) };
        await history.record({ op, args: { book }, ...expected }, () =>
          client.invoke(bookRef(book), 'consult', { op, other, micros, refuses } satisfies Consult, { deadlineMicros }),
        );
        return;
      }
      case 'read':
        await history.record(readEntry(op, operation.book), () => this.#read(operation.book, deadlineMicros));
        return;
      case 'relay': {
        const [first = '', ...path] = operation.path;
        const { fanOut } = operation;
        // The last notebook on the path writes first.
        const writes = [...new Set(operation.path)].map((id) => notebook(id).key).reverse();
        const refusals = [
          ...(writes.length < operation.path.length ? ['reentrant'] : []),
          ...(path.length > this.#callDepth ? ['too-large'] : []),
        ];
        await history.record({ op, kind: 'relay', args: { path: operation.path }, writes, refusals, answer: isExactly(null) }, async () => {
          const outcome = await client.invoke(
            notebook(first),
            'relay',
            { op, reads: 0, path, ...(fanOut !== undefined && { fanOut }) },
            { deadlineMicros },
          );
          // `reentrant`: the chain reached a notebook that is waiting in it, before any notebook wrote. After other errors some may have
          // written.
          return outcome.kind === 'error' && outcome.error.code !== 'reentrant' ? { ...outcome, kind: 'unknown' } : outcome;
        });
        return;
      }
      case 'migrate': {
        const { book, to } = operation;
        await history.record({ op, kind: 'migrate', args: { book, to }, refusals: MIGRATION_REFUSALS, answer: isExactly(null) }, () =>
          client.migrate(bookRef(book), to, { deadlineMicros }),
        );
        return;
      }
    }
  }

  /** Appends a first note, so that the notebook exists. Repeats until it succeeds. */
  async writeFirstNote(book: string): Promise<void> {
    await this.#context.history.recordUntilSuccess<Json>(
      (op) => ({ op, kind: 'write', args: { book }, writes: [book], answer: isExactly(null) }),
      (op) => this.#context.client.invoke(bookRef(book), 'write', { op, reads: 0 }, { deadlineMicros: LONG_DEADLINE_MICROS }),
    );
  }

  /** Appends a note, to check that the healed system accepts writes. */
  async probe(book: string | undefined): Promise<void> {
    if (book !== undefined) await this.#write(book, this.#context.history.nextName(), 0, LONG_DEADLINE_MICROS);
  }

  /** Repeats until it succeeds. */
  readUntilAnswered(book: string): Promise<NotebookView> {
    return this.#context.history.recordUntilSuccess(
      (op) => readEntry(op, book),
      () => this.#read(book, LONG_DEADLINE_MICROS),
    );
  }

  async #write(book: string, op: string, reads: number, deadlineMicros: Micros): Promise<void> {
    await this.#context.history.record({ op, kind: 'write', args: { book }, writes: [book], answer: isExactly(null) }, () =>
      this.#context.client.invoke(bookRef(book), 'write', { op, reads }, { deadlineMicros }),
    );
  }

  /** A notebook answers `read` with a `NotebookView`. */
  #read(book: string, deadlineMicros: Micros): Promise<Outcome<NotebookView>> {
    return this.#context.client.invoke(bookRef(book), 'read', null, { deadlineMicros }) as Promise<Outcome<NotebookView>>;
  }
}

const readEntry = (op: string, book: string): HistoryEntry<NotebookView> => ({
  op,
  kind: 'read',
  args: { book },
  answer: hasFormOf({ stateSequence: 0, keysSequence: 0, marks: [''] }),
  shows: ({ marks }) => ({ target: book, marks, inOrder: true }),
});
