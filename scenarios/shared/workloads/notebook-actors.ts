/**
 * Notebooks: actors to which clients append notes (the list-append workload of Jepsen's Elle). Each note is a key, named by its number, and
 * the state counts the notes. So a read shows commits that were lost, applied twice or only half applied. A diary is a notebook that also
 * writes in `onActivate` and `onDeactivate`.
 */
import type { Sequences } from '../../../invariants/specs/actor-state/state-consistency.js';
import type { Actor, ActorContext, ActorType } from '../../../src/kelpie/actor/actor.js';
import { KelpieError } from '../../../src/kelpie/values/errors.js';
import { type ActorRef, actorRef } from '../../../src/kelpie/values/ids.js';
import type { Json } from '../../../src/kelpie/values/json.js';
import type { Clock, Micros } from '../../../src/core/ports.js';

/** A note is the name of the operation that appends it. `reads` is the number of keys that the notebook reads before, to take time. */
export type Note = { readonly op: string; readonly reads: number };
/** A note that is appended without reading any key. */
export type BlindNote = { readonly op: string };
/**
 * How an invocation fails after it has written: with an error of the actor's own, or with an unexpected exception. Both must be rolled
 * back.
 */
export const SPOILS = ['refuse', 'panic'] as const;
export type Spoil = { readonly op: string; readonly how: (typeof SPOILS)[number] };
/** A note that takes this long to think of, between a read and the writes. */
export type SlowNote = { readonly op: string; readonly micros: Micros };
/** A note for a chain of notebooks. Each calls the next one on the path and waits for it. */
export type Relay = Note & { readonly path: readonly string[] };
/** A slow note after a read of another notebook. With `refuses`, the invocation fails at its end. */
export type Consult = SlowNote & { readonly other: string; readonly refuses: boolean };
export type NotebookView = Sequences & { readonly marks: readonly string[] };

type NotebookState = { notes: number; openings: number };
type Context = ActorContext<NotebookState>;

export const notebook = (name: string): ActorRef => actorRef('notebook', name);
export const diary = (name: string): ActorRef => actorRef('diary', name);

const DIGITS = 9;
/** On a slow network the notebook stops reading after this time. Otherwise the transaction would time out, and so would every retry. */
const READING_MICROS_MAX: Micros = 1_500_000;
/** Between the deadlines that clients draw, so that either one may end a call. */
const RELAY_MICROS: Micros = 8_000_000;
const key = {
  note: (number: number): string => `note/${String(number).padStart(DIGITS, '0')}`,
  notes: 'note/',
  count: 'count',
  openings: 'openings',
  /** Never written. Reading it only takes time. */
  nothing: (number: number): string => `nothing/${number}`,
} as const;

async function write(ctx: Context, { op, reads }: Note): Promise<void> {
  const untilMicros = ctx.wallMicros() + READING_MICROS_MAX;
  for (let i = 0; i < reads && ctx.wallMicros() < untilMicros; i++) await ctx.kv.get(key.nothing(i));
  const count = ((await ctx.kv.get(key.count)) ?? 0) as number;
  await ctx.kv.set(key.count, count + 1);
  await ctx.kv.set(key.note(count + 1), op);
  ctx.state.notes += 1;
}

async function view(ctx: Context): Promise<NotebookView> {
  const names = await ctx.kv.list(key.notes);
  const notes = await ctx.kv.range(key.notes, 'note0');
  const openings = ((await ctx.kv.get(key.openings)) ?? 0) as number;
  return {
    stateSequence: ctx.state.notes + ctx.state.openings,
    keysSequence: names.length + openings,
    marks: notes.map(({ value }) => value as string),
  };
}

const operations: Readonly<Record<string, (ctx: Context, payload: never, clock: Clock) => Promise<Json>>> = {
  async write(ctx, note: Note) {
    await write(ctx, note);
    return null;
  },

  /** Appends a note without a read, so that only Kelpie's fencing keeps a deposed node from overwriting newer notes. */
  async jot(ctx, { op }: BlindNote) {
    ctx.state.notes += 1;
    await ctx.kv.set(key.count, ctx.state.notes);
    await ctx.kv.set(key.note(ctx.state.notes), op);
    return null;
  },

  /** Relies on what it read, however long ago. Like much code, it does not look at the signal of its call. */
  async ponder(ctx, { op, micros }: SlowNote, clock) {
    const count = ((await ctx.kv.get(key.count)) ?? 0) as number;
    await clock.sleep(micros);
    await ctx.kv.set(key.count, count + 1);
    await ctx.kv.set(key.note(count + 1), op);
    ctx.state.notes += 1;
    return null;
  },

  async spoil(ctx, { op, how }: Spoil) {
    await write(ctx, { op, reads: 0 });
    if (how === 'refuse') throw new KelpieError('invalid-argument', `${ctx.actor.key} does not take ${op}`);
    throw new Error(`${ctx.actor.key} did not expect ${op}`);
  },

  /**
   * The last notebook of the path writes first. When a call is refused, no notebook before it in the path has written. `fanOut` reads come
   * before that, all at once, and may exceed `callsInFlight`.
   */
  async relay(ctx, { op, reads, fanOut = 0, path: [next, ...path] }: Relay & { readonly fanOut?: number }) {
    if (fanOut > 0)
      await Promise.allSettled(
        Array.from({ length: fanOut }, () => ctx.call(notebook('blank'), 'read', null, { timeoutMicros: RELAY_MICROS })),
      );
    if (next !== undefined) await ctx.call(notebook(next), 'relay', { op, reads, path }, { timeoutMicros: RELAY_MICROS });
    await write(ctx, { op, reads });
    return null;
  },

  async consult(ctx, { op, other, micros, refuses }: Consult, clock) {
    await ctx.call(notebook(other), 'read', null);
    await clock.sleep(micros);
    await write(ctx, { op, reads: 0 });
    if (refuses) throw new KelpieError('invalid-argument', `${ctx.actor.key} does not take ${op}`);
    return null;
  },

  read: view,
};

class Notebook implements Actor<NotebookState> {
  readonly #clock: Clock;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  initialState(): NotebookState {
    return { notes: 0, openings: 0 };
  }

  async invoke(ctx: Context, operation: string, payload: Json): Promise<Json> {
    const perform = operations[operation];
    if (perform === undefined) throw new KelpieError('invalid-argument', `a notebook has no operation ${operation}`);
    // Only `NotebookClient` and notebooks send payloads.
    return perform(ctx, payload as never, this.#clock);
  }
}

class Diary extends Notebook {
  readonly #count = async (ctx: Context): Promise<void> => {
    ctx.state.openings += 1;
    await ctx.kv.set(key.openings, (((await ctx.kv.get(key.openings)) ?? 0) as number) + 1);
  };
  readonly onActivate = this.#count;
  readonly onDeactivate = this.#count;
}

export const notebookActors = (clock: Clock): readonly ActorType[] => [
  { namespace: 'notebook', create: () => new Notebook(clock) } satisfies ActorType<NotebookState>,
  { namespace: 'diary', create: () => new Diary(clock) } satisfies ActorType<NotebookState>,
];
