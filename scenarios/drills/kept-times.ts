/** The two clocks that nodes keep in the database are compared with true time, and so is all that expires or comes due by them. */
import type { Micros, NodeId, Platform } from '../../src/core/ports.js';
import { SECOND } from '../../src/core/time.js';
import { Reminders } from '../../src/kelpie/reminders/reminders.js';
import { KEPT_FACTOR } from '../../src/kelpie/repeats/stored-journal.js';
import { stalledOperations } from '../../src/kelpie/repeats/stalled-operations.js';
import { ActorKeys, expiryKeys, repeatPrefixes } from '../../src/kelpie/storage/keys.js';
import { KelpieError } from '../../src/kelpie/values/errors.js';
import type { Json } from '../../src/kelpie/values/json.js';
import { CORRECTION_ONE_IN, EXPIRY_PASSES, SILENT_POLLS } from '../../src/kelpie/tuning.js';
import { add, cell, type Code, read } from './rig/cells.js';
import { breaking, drill, type Step } from './rig/drill.js';
import { CONFIG, MOMENT_MICROS, type NodePlan, type Rig } from './rig/rig.js';
import { numbered } from '../shared/workloads/draw-operations.js';

const POLL_MICROS: Micros = CONFIG.reminderPollMicros;
const STORE_MICROS: Micros = 2 * SECOND;
const HOUR_MICROS: Micros = 3_600 * SECOND;
const NODES = numbered('n', 3);

class Clocks {
  readonly #rig: Rig;
  readonly offsets = new Map<NodeId, Micros>();
  nodes = [...NODES];

  constructor(rig: Rig) {
    this.#rig = rig;
  }

  get plan(): NodePlan {
    const platform = (given: Platform): Platform => {
      const { clock, node } = given;
      const wallMicros = (): Micros => clock.wallMicros() + (this.offsets.get(node) ?? 0);
      return {
        ...given,
        clock: {
          wallMicros,
          monotonicMicros: () => clock.monotonicMicros(),
          sleep: (micros) => clock.sleep(micros),
          after: (micros, then) => clock.after(micros, then),
        },
      };
    };
    return { platform, config: { storeMicros: STORE_MICROS }, services: () => [new Reminders()] };
  }

  /** The nodes that count the time of reminders now, with that time. */
  get counting(): readonly (readonly [NodeId, Micros])[] {
    return this.nodes.flatMap((node) => {
      const { counted } = this.#rig.access(node).runtime.reminderClock;
      return counted === undefined ? [] : [[node, counted] as const];
    });
  }

  /** Resolves to the node that counts, and by how much its time is ahead of true time. */
  async leader(): Promise<readonly [NodeId, Micros]> {
    const [node, micros] = await this.#rig.until('a node counts the time', () => this.counting[0]);
    return [node, micros - this.#rig.platform.clock.wallMicros()];
  }

  async expectBounds(): Promise<void> {
    for (let sample = 0; sample < 3; sample++) {
      await this.#rig.sleep(this.#rig.random.int(POLL_MICROS));
      const { counting } = this;
      this.#rig.expect('the nodes that count the time', counting.length, 1);
      const micros = counting[0]?.[1] ?? 0;
      for (const node of this.nodes) {
        const { reminderClock } = this.#rig.access(node).runtime;
        const slackMicros = 3 * POLL_MICROS + MOMENT_MICROS;
        // The clock may follow its wall clock by a thousandth meanwhile.
        this.#rig.expectTime(['the lower bound of a node', node], micros - reminderClock.earliest, -POLL_MICROS / 100, slackMicros);
        if (reminderClock.known)
          this.#rig.expectTime(`its upper bound`, (await reminderClock.latest()) - micros, -POLL_MICROS / 100, slackMicros);
      }
    }
  }

  /** Sets a reminder through this node, does the work, and checks when the reminder fires. */
  async expectFiring(node: NodeId, lateMicrosMax: Micros, work: () => Promise<unknown> = () => Promise.resolve()): Promise<void> {
    const rig = this.#rig;
    const afterMicros = SECOND;
    const startMicros = rig.now;
    await rig.attempt(node, cell(`of-${node}`), (ctx) => ctx.reminders.set('r', { afterMicros, payload: rig.codes.payload(add) }));
    rig.expectTime('the time that setting a reminder takes', rig.now - startMicros, 0, 2 * MOMENT_MICROS);
    await work();
    const { atMicros } = await rig.until('the reminder fires', () => rig.events('reminder.fire', startMicros)[0]);
    rig.expectTime('its delay', atMicros - startMicros - afterMicros, 0, lateMicrosMax);
  }
}

const LATE_MICROS: Micros = 4 * POLL_MICROS + 2 * MOMENT_MICROS;

async function startClocks(rig: Rig): Promise<Clocks> {
  const clocks = new Clocks(rig);
  for (const node of NODES) clocks.offsets.set(node, rig.random.between(-HOUR_MICROS, HOUR_MICROS));
  await rig.start(NODES, clocks.plan);
  const startMicros = rig.now;
  const [leader, aheadMicros] = await clocks.leader();
  rig.expectTime(
    'how far a new clock is from the wall clock of its node',
    Math.abs(aheadMicros - (clocks.offsets.get(leader) ?? 0)),
    0,
    1_000,
  );
  await rig.until('all nodes know the time', () => NODES.every((node) => rig.access(node).runtime.reminderClock.known));
  rig.expectTime('the time until all know it', rig.now - startMicros, 0, 2.5 * POLL_MICROS + MOMENT_MICROS);
  await rig.sleep(2 * POLL_MICROS);
  return clocks;
}

const wallClocks: Step = async (rig) => {
  const clocks = await startClocks(rig);
  const [leader, beforeMicros] = await clocks.leader();
  const direction = rig.random.pick([-1, 1]);
  clocks.offsets.set(leader, (clocks.offsets.get(leader) ?? 0) + direction * HOUR_MICROS);
  const jumpMicros = rig.now;
  await clocks.expectBounds();
  for (const node of rig.random.shuffle(NODES).slice(1)) await clocks.expectFiring(node, LATE_MICROS);
  const [, afterMicros] = await clocks.leader();
  const mostMicros = (rig.now - jumpMicros) / CORRECTION_ONE_IN;
  rig.expectTime(
    'how far the clock has followed a jump of its wall clock',
    direction * (afterMicros - beforeMicros),
    -1_000,
    mostMicros + 1_000,
  );
};

const handover =
  (how: 'stop' | 'kill' | 'outage'): Step =>
  async (rig) => {
    const clocks = await startClocks(rig);
    const [leader, beforeMicros] = await clocks.leader();
    const others = NODES.filter((node) => node !== leader);
    const silentMicros = how === 'stop' ? POLL_MICROS : STORE_MICROS + (SILENT_POLLS + 2) * POLL_MICROS;
    await clocks.expectFiring(rig.random.pick(others), LATE_MICROS + silentMicros + POLL_MICROS, async () => {
      if (how === 'outage') return rig.store.cutOff.add(leader);
      clocks.nodes = others;
      return how === 'stop' ? rig.host(leader).stop() : rig.host(leader).crash();
    });
    rig.expect('the nodes that count after the handover', clocks.counting.filter(([node]) => node === leader).length, 0);
    const [, afterMicros] = await clocks.leader();
    rig.expectTime('the time that the clock has lost', beforeMicros - afterMicros, -10_000, 2 * POLL_MICROS + MOMENT_MICROS);
    rig.store.cutOff.clear();
    await rig.sleep(4 * POLL_MICROS);
    await clocks.expectBounds();
  };

/** Periods that pass during an outage are left out, and the rhythm stays. */
const periodic: Step = async (rig) => {
  const clocks = await startClocks(rig);
  const everyMicros = 2 * SECOND;
  await rig.call(cell('a'), (ctx) => ctx.reminders.set('r', { afterMicros: 0, everyMicros, payload: rig.codes.payload(add) }));
  const first = await rig.until('the reminder fires', () => rig.events('reminder.fire')[0]);
  await rig.sleep(MOMENT_MICROS);
  for (const node of clocks.nodes) rig.store.cutOff.add(node);
  await rig.sleep(rig.random.between(4 * everyMicros, 5 * everyMicros));
  rig.store.cutOff.clear();
  // A node whose lower bound of the time is from before the outage makes up one period.
  const late = await rig.until('it fires after the outage', () => rig.events('reminder.fire')[1]);
  const next = await rig.until('it fires twice more', () => rig.events('reminder.fire')[3]);
  const periods = (next.body.dueMicros - first.body.dueMicros) / everyMicros;
  rig.expect('whether it keeps its rhythm, and leaves periods out', [Number.isInteger(periods), periods > 3], [true, true]);
  rig.expectTime('the time of these firings', next.atMicros - late.atMicros, 0, 2 * everyMicros + LATE_MICROS + STORE_MICROS);
};

const KEPT_MICROS: Micros = SECOND;
const TICK_MICROS: Micros = 100_000;
/** A stamp lies ahead of the clock, and the next pass may be a part of the kept time away. */
const EXPIRY_LATE_MICROS: Micros = 8 * TICK_MICROS + KEPT_MICROS / EXPIRY_PASSES + MOMENT_MICROS;
const BUSY_REQUESTS = 70;
const PAUSE_MICROS: Micros = 200_000;

const results: Step = breaking({ 'exactly-once': 'a request is sent again after its result has expired' }, async (rig) => {
  const isLarge = rig.random.chance(2, 3);
  const plan = {
    config: { outcomeKeptMicros: KEPT_MICROS },
    capacities: isLarge ? { outcomesDeleted: 3, chunkBytes: 8, actorsExpired: 1 } : {},
  };
  await rig.start(rig.random.pick([['n1'], ['n1', 'n2']]), plan);
  const busy = cell('busy');
  const outcomeKeys = async (actor = busy): Promise<readonly string[]> =>
    (await rig.store.keys(new ActorKeys(actor.key).allOutcomes.begin)).map(String);
  const padded: Code = (ctx, place) => [add(ctx, place), 'pad'];
  const send = (nth: number): Promise<Json> => rig.call(busy, padded, { requestId: `r${nth}` });
  await rig.call(cell('idle'), add);
  const keysOfEach = isLarge ? 3 : 1;
  const startMicros = rig.now;
  const repeats = new Set<boolean>();
  for (let nth = 1; nth <= BUSY_REQUESTS; nth++) {
    await rig.sleep(Math.max(0, startMicros + nth * PAUSE_MICROS - rig.now));
    await send(nth);
    const earlier = nth - KEPT_MICROS / PAUSE_MICROS + 1;
    if (earlier > 0) repeats.add(JSON.stringify(await send(earlier)) === JSON.stringify([earlier, 'pad']));
  }
  rig.expect('whether repeats within the kept time get their results', [...repeats], [true]);
  const keptRequests = (await outcomeKeys()).length / keysOfEach;
  rig.expectBetween(
    'the results that a busy actor has',
    keptRequests,
    KEPT_MICROS / PAUSE_MICROS,
    (3 * KEPT_MICROS + EXPIRY_LATE_MICROS) / PAUSE_MICROS,
  );
  rig.expect('the results that an idle actor has', await outcomeKeys(cell('idle')), []);
  await rig.sleep(KEPT_MICROS / 2);
  rig.expect('a repeat after its actor has become idle', await send(BUSY_REQUESTS), [BUSY_REQUESTS, 'pad']);
  await rig.sleep(KEPT_MICROS / 2 + EXPIRY_LATE_MICROS + 2 * MOMENT_MICROS);
  rig.expect(
    'the results and their records after the kept time',
    [await outcomeKeys(), (await rig.store.keys(expiryKeys.records.begin)).length],
    [[], 0],
  );
  rig.expect('a request with an expired id', await send(1), [BUSY_REQUESTS + 1, 'pad']);
  await rig.restart('n1', plan);
  rig.expect('its repeat after a restart', [await send(1), await rig.call(busy, read)], [[BUSY_REQUESTS + 1, 'pad'], BUSY_REQUESTS + 1]);
});

/** Results without a record of their expiry: see `upgrade.ts`. */
const unrecorded: Step = async (rig) => {
  const plan = { config: { outcomeKeptMicros: KEPT_MICROS }, capacities: { actorsExpired: 2 } };
  await rig.start(['n1'], plan);
  const actors = numbered('a', 5).map(cell);
  await Promise.all(actors.map((actor) => rig.call(actor, add)));
  await rig.host('n1').stop();
  for (const key of await rig.store.keys('kelpie/expiry/')) await rig.store.set(key, undefined);
  await rig.start(['n1'], plan);
  await rig.sleep(2 * (KEPT_MICROS + EXPIRY_LATE_MICROS));
  const left = await Promise.all(actors.map(({ key }) => rig.store.keys(new ActorKeys(key).allOutcomes.begin)));
  rig.expect('the results of an earlier release after the kept time', left.flat().length, 0);
};

const journals: Step = async (rig) => {
  const keptMicros = KEPT_MICROS / 4;
  await rig.start(['n1'], {
    config: { outcomeKeptMicros: keptMicros },
    capacities: { outcomesDeleted: 2 },
    services: () => [new Reminders()],
  });
  const failAfterCall: Code = async (ctx) => {
    await rig.codes.call(ctx, cell(`called-by-${ctx.actor.id}`), add);
    throw new KelpieError('invalid-argument', 'the run fails after its call');
  };
  const callers = [cell('a'), cell('b'), cell('c')];
  await Promise.all(callers.map((actor) => rig.call(actor, failAfterCall, { requestId: 'r' })));
  await rig.call(cell('d'), (ctx) => ctx.reminders.set('r', { afterMicros: 0, payload: rig.codes.payload(failAfterCall) }));
  // A journal has a header, an entry and a receipt.
  const stored = async (): Promise<number> => (await rig.store.keys(repeatPrefixes.JOURNALS)).length / 3;
  await rig.sleep(MOMENT_MICROS);
  rig.expect('the journals of failed requests', await stored(), callers.length);
  await rig.sleep(KEPT_FACTOR * keptMicros - 2 * MOMENT_MICROS);
  rig.expect('those that are left, just before they may expire', await stored(), callers.length);
  await rig.sleep(EXPIRY_LATE_MICROS + SECOND);
  rig.expect('those that are left after that', await stored(), 0);
  rig.expect('the effects of a reminder that keeps failing', await rig.call(cell('called-by-d'), read), 1);
  const operator = stalledOperations(rig.access('n1'));
  const stalled = await rig.on('n1', () => operator.list());
  rig.expect('the stalled operations', stalled.length, 1);
  for (const operation of stalled) await rig.on('n1', () => operator.drop(operation));
  await rig.call(cell('d'), (ctx) => ctx.reminders.cancel('r'));
  await rig.sleep(EXPIRY_LATE_MICROS);
  rig.expect('what is kept for it after it was dropped', (await rig.store.keys(repeatPrefixes.DUE_TIMES)).length, 0);
};

export const keptTimes = drill({
  id: 'kept-times',
  summary: 'Reminders come due, and results and journals expire, at the true time, through wrong wall clocks and handovers',
  steps: {
    'wall clocks': wallClocks,
    stop: handover('stop'),
    kill: handover('kill'),
    outage: handover('outage'),
    periodic,
    results,
    unrecorded,
    journals,
  },
});
