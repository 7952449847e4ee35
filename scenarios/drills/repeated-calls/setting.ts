/** What the steps of `repeated-calls` share. */
import type { Bytes, NodeId } from '../../../src/core/ports.js';
import type { JournalEntry } from '../../../src/kelpie/repeats/journal-entries.js';
import { decodeRecord } from '../../../src/kelpie/storage/sealed.js';
import { KelpieError } from '../../../src/kelpie/values/errors.js';
import type { ActorRef } from '../../../src/kelpie/values/ids.js';
import type { Json } from '../../../src/kelpie/values/json.js';
import { add, cell, type Code, read } from '../rig/cells.js';
import { MOMENT_MICROS, type NodePlan, type Rig } from '../rig/rig.js';
import { lostResponse } from '../rig/store.js';

export const CALLER: NodeId = 'n1';
export const CALLEE: NodeId = 'n2';
export const MISMATCH = 'unknown idempotency-mismatch';
export const REJECTED = 'error invalid-argument';

export const rejection = (message: string): KelpieError => new KelpieError('invalid-argument', message);

/** Its callers run on one node, and the counters that they call on the other. */
export class Setting {
  readonly rig: Rig;
  readonly #plan: NodePlan;
  #requests = 0;

  constructor(rig: Rig, plan: NodePlan = {}) {
    this.rig = rig;
    this.#plan = plan;
  }

  async start(): Promise<this> {
    await this.rig.start([CALLER, CALLEE], this.#plan);
    this.rig.entries = [CALLER];
    return this;
  }

  /** A new caller, and counters of its own. */
  async next(): Promise<{ readonly caller: ActorRef; readonly a: ActorRef; readonly b: ActorRef }> {
    this.#requests += 1;
    const a = cell(`a${this.#requests}`);
    const b = cell(`b${this.#requests}`);
    const caller = cell(`caller${this.#requests}`);
    await Promise.all([a, b].map((actor) => this.rig.attempt(CALLEE, actor, read)));
    return { caller, a, b };
  }

  send(caller: ActorRef, code: Code): Promise<Json> {
    return this.rig.attempt(CALLER, caller, code, { requestId: 'r' });
  }

  /** What the next run knows must not depend on the memory of its node. */
  async forget(): Promise<void> {
    await this.rig.sleep(MOMENT_MICROS);
    if (this.rig.random.chance(1, 2)) await this.rig.deactivate(CALLER);
  }

  restart(node: NodeId): void {
    this.rig.host(node).crash();
    this.rig.launchNode(node, this.#plan);
  }

  totals(...actors: readonly ActorRef[]): Promise<readonly Json[]> {
    return Promise.all(actors.map((actor) => this.rig.call(actor, read)));
  }

  mismatches(sinceMicros: number): readonly string[] {
    return this.rig.events('call.mismatch', sinceMicros).map(({ body }) => body.how);
  }
}

/** Each is set off just before a call begins, or after the last one. */
export const INTERRUPTIONS: Readonly<Record<string, (setting: Setting) => void>> = {
  'an error': () => {
    throw new KelpieError('overloaded', 'the code asks for another attempt');
  },
  'a kill of the caller': (setting) => {
    const { rig } = setting;
    rig.platform.clock.after(rig.random.int(20_000), () => setting.restart(CALLER));
  },
  'a kill of the callee': (setting) => {
    const { rig } = setting;
    rig.platform.clock.after(rig.random.int(20_000), () => setting.restart(CALLEE));
  },
  'a lost response': ({ rig }) => rig.wires.dropOnce(({ kind }) => kind === 'reply'),
  'a lost response of the database': ({ rig }) => {
    rig.store.onCommit = async ({ send }) => {
      rig.store.onCommit = undefined;
      if (rig.random.chance(1, 2)) await send();
      throw lostResponse();
    };
  },
  'a lost lease': ({ rig }) => void rig.access(CALLER).dispatcher.leases.loseAll(),
};

const decodeEntry = (stored: Bytes = new Uint8Array()): JournalEntry =>
  decodeRecord<JournalEntry>(stored, 'an entry', { target: 'string', operation: 'string', mayHaveEffect: 'boolean' });

/** Those of the one journal under this prefix. */
export async function storedEntries({ store }: Rig, prefix: string): Promise<readonly JournalEntry[]> {
  const keys = (await store.keys(prefix)).filter((key) => key.includes(0));
  return Promise.all(keys.map(async (key) => decodeEntry(await store.get(key))));
}

export function thenFailing(first: Code): Code {
  return async (ctx, place) => {
    await first(ctx, place);
    throw rejection('the run fails after its calls');
  };
}

/** Withdraws from `a`, deposits, and refunds if that is rejected. */
export const transferOf =
  ({ codes }: Rig, a: ActorRef, b: ActorRef, deposit: Code): Code =>
  async (ctx) => {
    await codes.call(ctx, a, add, -30);
    await codes.call(ctx, b, deposit, 30).catch(async (error: unknown) => {
      await codes.call(ctx, a, add, 30);
      throw error;
    });
  };

/** Adds, unless the account is frozen at that moment. */
export const unless =
  (isFrozen: () => boolean): Code =>
  (ctx, place) => {
    if (isFrozen()) throw rejection('the account is frozen');
    return add(ctx, place);
  };
