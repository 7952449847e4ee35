/**
 * An operation that calls other actors runs again: after a kill or a lost response that is aimed at one of its calls, or after its own error. Each
 * call must take effect once, and a run that takes another path must not go unnoticed.
 */
import type { NodeId } from '../src/core/ports.js';
import { SECOND } from '../src/core/time.js';
import { repeatPrefixes } from '../src/kelpie/storage/keys.js';
import { KelpieError } from '../src/kelpie/values/errors.js';
import type { ActorRef } from '../src/kelpie/values/ids.js';
import type { Json } from '../src/kelpie/values/json.js';
import { add, cell, type CellContext, type Code, read, RUN, strictCell } from './drills/cells.js';
import { drill, type Step } from './drills/drill.js';
import { MOMENT_MICROS, type NodePlan, type Rig, settled } from './drills/rig.js';
import { lostResponse } from './drills/store.js';
import { Reminders } from '../src/kelpie/reminders/reminders.js';

const CALLER: NodeId = 'n1';
const CALLEE: NodeId = 'n2';
const CALLS = 3;
const MISMATCH = 'unknown idempotency-mismatch';

/** Its callers run on one node, and the counters that they call on the other. */
class Setting {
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
  async next(isStrict: boolean): Promise<{ readonly caller: ActorRef; readonly a: ActorRef; readonly b: ActorRef }> {
    this.#requests += 1;
    const a = cell(`a${this.#requests}`);
    const b = cell(`b${this.#requests}`);
    await Promise.all([a, b].map((actor) => this.rig.attempt(CALLEE, actor, read)));
    return { caller: (isStrict ? strictCell : cell)(`caller${this.#requests}`), a, b };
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
const INTERRUPTIONS: Readonly<Record<string, (setting: Setting) => void>> = {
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

const interrupted =
  (isStrict: boolean): Step =>
  async (rig) => {
    const setting = await new Setting(rig).start();
    for (const [name, interrupt] of rig.random.shuffle(Object.entries(INTERRUPTIONS))) {
      const { caller, a } = await setting.next(isStrict);
      const aimedAt = rig.random.between(1, CALLS);
      let isAhead = true;
      // A long result is not kept by the caller.
      const padded: Code = (ctx, place) => [add(ctx, place), 'x'.repeat(Number(ctx.state) === 2 ? 1_000 : 0)];
      const code: Code = async (ctx, place) => {
        const results = [];
        for (let nth = 0; nth <= CALLS; nth++) {
          if (nth === aimedAt && isAhead) {
            isAhead = false;
            interrupt(setting);
          }
          if (nth < CALLS) results.push(((await rig.codes.call(ctx, a, padded)) as readonly Json[])[0] ?? null);
        }
        return [add(ctx, place), results];
      };
      const outcome = await rig.call(caller, code, rig.random.chance(1, 2) ? { requestId: 'r' } : {});
      await rig.sleep(MOMENT_MICROS);
      rig.expect(
        `an operation and its effects after ${name} at call ${aimedAt}`,
        [outcome, await setting.totals(caller, a)],
        [
          [1, [1, 2, 3]],
          [1, CALLS],
        ],
      );
      rig.store.onCommit = undefined;
    }
    rig.expect('the calls that are reported as different', setting.mismatches(0), []);
    rig.expect('the journals that are left', (await rig.store.keys(repeatPrefixes.JOURNALS)).length, 0);
  };

type Path = (call: (target: ActorRef, code?: Code, argument?: Json) => Promise<Json>, a: ActorRef, b: ActorRef) => Promise<unknown>;

/** The second run, after a first that has added 1 to `a` twice. Then how it differs, and the totals if it is not rejected. */
const PATHS: readonly (readonly [Path, readonly string[], readonly number[]])[] = [
  [(call, a) => call(a).then(() => call(a)), [], [2, 0]],
  [
    (call, a, b) =>
      call(a)
        .then(() => call(a))
        .then(() => call(b)),
    [],
    [2, 1],
  ],
  [(call, a, b) => call(a).then(() => call(b)), ['replaced'], [2, 1]],
  [(call, a) => call(a).then(() => call(a, add, 5)), ['changed'], [2, 0]],
  [(call, a) => call(a), ['omitted'], [2, 0]],
  [() => Promise.resolve(), [], [2, 0]],
];

function thenFailing(first: (ctx: CellContext) => Promise<unknown>): Code {
  return async (ctx) => {
    await first(ctx);
    throw new KelpieError('invalid-argument', 'the run fails after its calls');
  };
}

const diverging =
  (isStrict: boolean): Step =>
  async (rig) => {
    const setting = await new Setting(rig).start();
    const callOf =
      (ctx: CellContext): Parameters<Path>[0] =>
      (target, code = add, argument = null) =>
        rig.codes.call(ctx, target, code, argument);
    for (const [path, mismatches, totals] of PATHS) {
      const { caller, a, b } = await setting.next(isStrict);
      const sinceMicros = rig.now;
      const first = thenFailing((ctx) => callOf(ctx)(a).then(() => callOf(ctx)(a)));
      rig.expect('a run that throws after its calls', await setting.send(caller, first), 'error invalid-argument');
      await setting.forget();
      // Code that catches the rejection must not get past it.
      const outcome = await setting.send(caller, (ctx) =>
        path(callOf(ctx), a, b).then(
          () => null,
          () => null,
        ),
      );
      const isRejected = isStrict && mismatches.length > 0;
      const expected = [isRejected ? MISMATCH : null, mismatches, isRejected ? [2, 0] : totals];
      rig.expect(
        'the next run, its reported differences, and the totals',
        [outcome, setting.mismatches(sinceMicros), await setting.totals(a, b)],
        expected,
      );
    }
    if (isStrict) return;
    const { caller, a, b } = await setting.next(false);
    const sinceMicros = rig.now;
    await setting.send(
      caller,
      thenFailing((ctx) => callOf(ctx)(a, read).then(() => callOf(ctx)(a))),
    );
    await setting.forget();
    await setting.send(caller, (ctx) => callOf(ctx)(b, read).then(() => callOf(ctx)(a)));
    rig.expect('the differences of a run that reads another actor', setting.mismatches(sinceMicros), []);
  };

/** A transfer whose deposit is rejected refunds its withdrawal. Its repeats must neither make nor lose money. */
const refunded =
  (isStrict: boolean): Step =>
  async (rig) => {
    const setting = await new Setting(rig).start();
    const { caller, a, b } = await setting.next(isStrict);
    let rejections = rig.random.between(1, 2);
    const deposit: Code = (ctx, place) => {
      if (rejections-- > 0) throw new KelpieError('invalid-argument', 'the account is frozen');
      return add(ctx, place);
    };
    const transfer: Code = async (ctx) => {
      await rig.codes.call(ctx, a, add, -30);
      await rig.codes.call(ctx, b, deposit, 30).catch(async (error: unknown) => {
        await rig.codes.call(ctx, a, add, 30);
        throw error;
      });
    };
    for (let run = 1; run <= 3; run++) {
      const outcome = await setting.send(caller, transfer);
      const seen = [outcome, await setting.totals(a, b)];
      const allowed = [['error invalid-argument', [0, 0]], ...(isStrict ? [] : [[null, [-30, 30]]])];
      rig.expect(`run ${run} of a transfer, and the balances`, seen, ...allowed);
      await setting.forget();
    }
  };

/** Of two withdrawals, a run refunds only one. No repeat may make the other again. */
const halfRefunded: Step = async (rig) => {
  const setting = await new Setting(rig).start();
  const { caller, a, b } = await setting.next(false);
  const frozen: Code = () => Promise.reject(new KelpieError('invalid-argument', 'the account is frozen'));
  const transfer: Code = async (ctx) => {
    for (const account of [a, b]) await rig.codes.call(ctx, account, add, -30);
    await rig.codes.call(ctx, cell('frozen'), frozen).catch(async (error: unknown) => {
      await rig.codes.call(ctx, a, add, 30);
      throw error;
    });
  };
  for (const run of [1, 2]) {
    rig.expect(
      `run ${run}, and the balances`,
      [await setting.send(caller, transfer), await setting.totals(a, b)],
      ['error invalid-argument', [0, -30]],
    );
    await setting.forget();
  }
};

/** The arguments hold the time and random values. */
const stamped: Step = async (rig) => {
  const setting = await new Setting(rig).start();
  for (const [name, interrupt] of Object.entries(INTERRUPTIONS)) {
    const { caller, a, b } = await setting.next(true);
    let isAhead = true;
    const keep: Code = (ctx, { argument }) => void (ctx.state = [ctx.state ?? null, argument]);
    const code: Code = async (ctx) => {
      const random = ctx.random.fork('own');
      const items = [1, 2, 3, 4, 5];
      const stamp = [
        ctx.wallMicros(),
        random.int(99),
        random.between(5, 99),
        random.chance(1, 2),
        random.pick(items),
        random.shuffle(items),
        [...random.bytes(4)],
      ];
      await rig.codes.call(ctx, a, keep, stamp);
      await rig.codes.call(ctx, cell('third'), add, ctx.wallMicros() % 1_000);
      if (isAhead) {
        isAhead = false;
        interrupt(setting);
      }
      await rig.codes.call(ctx, b, keep, stamp);
      return (ctx.state = stamp);
    };
    const stamp = await rig.call(caller, code, { requestId: `stamped-${caller.id}` });
    await rig.sleep(MOMENT_MICROS);
    rig.expect(`the stamps that two actors have after ${name}`, await setting.totals(a, b), [
      [0, stamp],
      [0, stamp],
    ]);
    rig.store.onCommit = undefined;
  }
  rig.expect('the calls that are reported as different', setting.mismatches(0), []);
};

/** It reads, and throws until its time has come. */
const waiting: Step = async (rig) => {
  await rig.start([CALLER], { services: () => [new Reminders()] });
  const untilMicros = rig.platform.clock.wallMicros() + SECOND;
  const code: Code = async (ctx, place) => {
    const isEarly = ctx.wallMicros() < untilMicros;
    await rig.codes.call(ctx, cell('read'), read);
    if (isEarly) throw new KelpieError('invalid-argument', 'it is too early');
    add(ctx, place);
  };
  await rig.call(cell('read'), read);
  await rig.call(strictCell('a'), (ctx) => ctx.reminders.set('r', { afterMicros: 0, payload: rig.codes.payload(code) }));
  await rig.until('the reminder succeeds', () => rig.events('reminder.write').find(({ body }) => body.why === 'end'));
  rig.expect('its effects', await rig.call(strictCell('a'), read), 1);
};

const uncertain: Step = async (rig) => {
  const setting = await new Setting(rig, { config: { invocationMicros: SECOND } }).start();
  for (const isStrict of [false, true]) {
    const { caller, a } = await setting.next(isStrict);
    const late: Code = (ctx, { clock }) => rig.codes.call(ctx, a, add).then(() => clock.sleep(SECOND));
    rig.expect('a timeout after a call', await setting.send(caller, late), 'unknown timeout');
    await setting.forget();
    // The call has its result, so no failure to reach that says that it had no effect.
    rig.wires.drops = ({ to }) => to === CALLEE;
    const cutOff: Code = (ctx) => settled(() => ctx.call(a, RUN, rig.codes.payload(add), { timeoutMicros: 1 }));
    rig.expect('the same call without time for it', await setting.send(caller, cutOff), isStrict ? 1 : 'unknown timeout');
    rig.wires.drops = undefined;
  }
  const { caller, a } = await setting.next(true);
  await rig.attempt(CALLER, caller, read);
  const withoutStore: Code = (ctx) => {
    rig.store.cutOff.add(CALLER);
    return settled(() => rig.codes.call(ctx, a, add)).finally(() => rig.store.cutOff.clear());
  };
  rig.expect(
    'a strict call that cannot be stored, and its effects',
    [await setting.send(caller, withoutStore), await setting.totals(a)],
    ['unknown store-unavailable', [0]],
  );
};

export const repeatedCalls = drill({
  id: 'repeated-calls',
  summary: 'Kills, lost responses and errors are aimed at calls between actors, whose repeats take the same path or another',
  steps: {
    interrupted: interrupted(false),
    'interrupted, strict': interrupted(true),
    diverging: diverging(false),
    'diverging, strict': diverging(true),
    refunded: refunded(false),
    'refunded, strict': refunded(true),
    'half refunded': halfRefunded,
    stamped,
    waiting,
    uncertain,
  },
});
