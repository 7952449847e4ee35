/**
 * The actor `archive`: its state, its values and its results may need several chunks, and its keys together exceed a batch of a range read. The
 * state says what each value must be, and every call compares the two.
 */
import type { Sequences } from '../../invariants/actor-state/state-consistency.js';
import type { Actor, ActorContext, ActorType } from '../../src/kelpie/actor.js';
import { MatchCounter } from './match-counter.js';

/** Each value is the name of the operation, repeated to so many bytes. */
export type Change = {
  readonly op: string;
  /** Deletes all keys first. */
  readonly clears: boolean;
  /** Null deletes the key. */
  readonly values: Readonly<Record<string, number | null>>;
  /** `deleted` also deletes the keys. `unchanged` leaves them as they are. */
  readonly state: number | 'deleted' | 'unchanged';
  readonly resultBytes: number;
};
export type Changed = Sequences & { readonly filler: string };

type State = { version: number; filler: string; values: Record<string, readonly [op: string, bytes: number]> };
type Context = ActorContext<State | undefined>;

export const fillerOf = (op: string, bytes: number): string => ''.padEnd(bytes, op);

async function compareKeys(ctx: Context, state: State, reverse: boolean, matches: MatchCounter): Promise<void> {
  const found = await ctx.kv.range('', '~', { reverse });
  const keys = Object.keys(state.values).sort();
  const intact = found.map(({ key, value }) => {
    const written = state.values[key];
    return written !== undefined && value === fillerOf(...written) ? key : null;
  });
  matches.compare(reverse ? keys.reverse() : keys, intact);
}

async function write(ctx: Context, state: State, change: Change): Promise<void> {
  if (change.state === 'unchanged') return;
  if (change.clears || change.state === 'deleted') {
    await ctx.kv.clear();
    state.values = {};
  }
  if (change.state === 'deleted') {
    ctx.state = undefined;
    return;
  }
  state.filler = fillerOf(change.op, change.state);
  for (const key of Object.keys(change.values).sort()) {
    const bytes = change.values[key] ?? null;
    if (bytes === null) {
      await ctx.kv.delete(key);
      delete state.values[key];
    } else {
      await ctx.kv.set(key, fillerOf(change.op, bytes));
      state.values[key] = [change.op, bytes];
    }
  }
}

/** Raising `version` deploys new code for all later activations. */
export class ArchiveType implements ActorType<State | undefined> {
  readonly namespace = 'archive';
  version = 0;

  /** The result has the current version only if `from` is true. */
  readonly migrate = (stored: unknown, from: number): State => {
    const state = stored as State;
    return { ...state, version: state.version + this.version - from };
  };

  create(): Actor<State | undefined> {
    const { version } = this;
    return {
      initialState: () => ({ version, filler: '', values: {} }),
      async invoke(ctx, _operation, payload): Promise<Changed> {
        const change = payload as Change;
        // A deleted state is the initial one again.
        const state = ctx.state as State;
        const matches = new MatchCounter();
        matches.compare(version, state.version);
        await compareKeys(ctx, state, change.state === 'unchanged', matches);
        await write(ctx, state, change);
        return { ...matches.counts, filler: fillerOf(change.op, change.resultBytes) };
      },
    };
  }
}
