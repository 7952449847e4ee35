/** Cells are the actors of drills. A call names a function of the drill, so that each step has its code beside its expectations. */
import type { Clock, NodeId } from '../../../src/core/ports.js';
import type { Actor, ActorContext, ActorType, Reminder } from '../../../src/kelpie/actor/actor.js';
import { type ActorRef, actorRef } from '../../../src/kelpie/values/ids.js';
import type { Json } from '../../../src/kelpie/values/json.js';

export type CellContext = ActorContext<Json | undefined>;

/** Where code runs, and what its caller has given it. */
export interface Place {
  readonly node: NodeId;
  readonly clock: Clock;
  readonly argument: Json;
  /** Present in `onReminder`. */
  readonly reminder?: Reminder | undefined;
}

export type Code = (ctx: CellContext, place: Place) => unknown;

export const RUN = 'run';

export const cell = (id: string): ActorRef => actorRef('cell', id);
/** Ids for cells or keys. */
export const named = (count: number, prefix = 'k'): readonly string[] => Array.from({ length: count }, (_, nth) => `${prefix}${nth}`);

/** Adds its argument, or 1. */
export const add: Code = (ctx, { argument }) => (ctx.state = Number(ctx.state) + Number(argument ?? 1));
export const read: Code = (ctx) => ctx.state;
export const nodeOf: Code = (_, { node }) => node;

/** Numbers the functions of one step, so that messages and reminders can name them. */
export class Codes {
  /** Runs whenever a cell is activated. */
  onActivate: Code | undefined;
  /** The same for a deactivation. Only cells that start while it is set have this hook. */
  onDeactivate: Code | undefined;
  readonly #codes: Code[] = [];

  payload(code: Code, argument: Json = null): Json {
    if (!this.#codes.includes(code)) this.#codes.push(code);
    return [this.#codes.indexOf(code), argument];
  }

  /** Calls another cell from the code of one. */
  call(ctx: CellContext, target: ActorRef, code: Code, argument: Json = null): Promise<Json> {
    return ctx.call(target, RUN, this.payload(code, argument));
  }

  types(node: NodeId, clock: Clock): readonly ActorType[] {
    const run = async (ctx: CellContext, payload: Json, reminder?: Reminder): Promise<Json> => {
      const [nth, argument] = payload as readonly [number, Json];
      return ((await this.#codes[nth]?.(ctx, { node, clock, argument, reminder })) ?? null) as Json;
    };
    const create = (): Actor<Json | undefined> => ({
      initialState: () => 0,
      invoke: (ctx, _, payload) => run(ctx, payload),
      onReminder: async (ctx, reminder) => void (await run(ctx, reminder.payload, reminder)),
      onActivate: async (ctx) => void (await this.onActivate?.(ctx, { node, clock, argument: null })),
      ...(this.onDeactivate && { onDeactivate: async (ctx) => void (await this.onDeactivate?.(ctx, { node, clock, argument: null })) }),
    });
    return [{ namespace: 'cell', create }];
  }
}
