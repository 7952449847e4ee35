/** What the steps of `repeated-calls` share. */
import type { Bytes, NodeId } from '../../../src/core/ports.js';
import type { JournalEntry } from '../../../src/kelpie/repeats/journal-entries.js';
import { stalledOperations } from '../../../src/kelpie/repeats/stalled-operations.js';
import { actorIn, requestIn } from '../../../src/kelpie/repeats/unfinished-records.js';
import { unfinishedPrefixes } from '../../../src/kelpie/storage/keys.js';
import { decodeRecord } from '../../../src/kelpie/storage/sealed.js';
import { KelpieError } from '../../../src/kelpie/values/errors.js';
import type { ActorRef } from '../../../src/kelpie/values/ids.js';
import type { Json } from '../../../src/kelpie/values/json.js';
import { add, cell, type Code, read } from '../rig/cells.js';
import type { Step } from '../rig/drill.js';
import { MOMENT_MICROS, type NodePlan, type Rig } from '../rig/rig.js';
import { lostResponse } from '../rig/store.js';

export const CALLER: NodeId = 'n1';
export const CALLEE: NodeId = 'n2';
export const MISMATCH = 'unknown idempotency-mismatch';
export const REJECTED = 'error invalid-argument';
export const INTERRUPTED = 'unknown overloaded';

export const rejection = (message: string): KelpieError => new KelpieError('invalid-argument', message);

export const interruption = (): KelpieError => new KelpieError('overloaded', 'the code asks for another attempt');

/** The runs of one request, each with code of its own. */
interface Runs {
  readonly code: Code;
  next?: Code | undefined;
  hasRun?: boolean;
}

/** Its callers run on one node, and the counters that they call on the other. */
export class Setting {
  readonly rig: Rig;
  readonly #plan: NodePlan;
  readonly #runs = new Map<string, Runs>();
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

  /** Makes the caller's one request run with this code. The runs that the actor begins by itself fail at once. */
  async send(caller: ActorRef, code: Code): Promise<Json> {
    const runs: Runs = this.#runs.get(caller.key) ?? {
      code(ctx, place) {
        if (runs.next === undefined) throw interruption();
        runs.hasRun = true;
        return runs.next(ctx, place);
      },
    };
    this.#runs.set(caller.key, runs);
    Object.assign(runs, { next: code, hasRun: false });
    let outcome: Json;
    do outcome = await this.rig.attempt(CALLER, caller, runs.code, { requestId: 'r' });
    while (outcome === INTERRUPTED && runs.hasRun !== true);
    runs.next = undefined;
    return outcome;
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

/** The step, after which an operator drops the operations that it has left unfinished. */
export const thenDropping =
  (step: Step): Step =>
  async (rig) => {
    await step(rig);
    for (const key of await rig.store.keys(unfinishedPrefixes.UNFINISHED)) {
      const operation = { actor: actorIn(key).key, request: requestIn(key) };
      await rig.on(CALLER, () => stalledOperations(rig.access(CALLER)).drop(operation));
    }
  };

/** Each is set off just before a call begins, or after the last one. */
export const INTERRUPTIONS: Readonly<Record<string, (setting: Setting) => void>> = {
  'an error': () => {
    throw interruption();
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
  // The argument and the receipts follow the entries.
  const keys = (await store.keys(prefix)).filter((key) => key.includes(0) && key[key.indexOf(0) + 1] === 0);
  return Promise.all(keys.map(async (key) => decodeEntry(await store.get(key))));
}

/** The operation stays unfinished, unless `error` makes a rejection. */
export function thenFailing(first: Code, error: (message: string) => KelpieError = interruption): Code {
  return async (ctx, place) => {
    await first(ctx, place);
    throw error('the run fails after its calls');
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
