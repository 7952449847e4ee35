/** Bugs that users plant in actors, and how a simulation finds them. */
// @module-tag slow
import { createServer } from 'node:http';
import { describe, expect, test } from 'vitest';
import { faults } from '../../faults/index.js';
import { plainLog } from '../../reports/plain-log.js';
import { draw } from '../../runner/cases/draw.js';
import { runHere } from '../../runner/testing/run-here.js';
import { defineActor } from '../../src/kelpie/actor/define-actor.js';
import { KelpieError } from '../../src/kelpie/values/errors.js';
import { type ActorSimulation, type ActorSimulationOptions, actorModel, kelpieSimulation } from '../../runner/entries/kelpie-simulation.js';
import type { Simulated } from '../../src/sim/simulate-options.js';
import { KELPIE_KNOBS } from '../../scenarios/shared/builders/kelpie-scenario.js';

/** The first run that does not pass, of the seeds from 0. */
async function firstFailure(scenario: ActorSimulation, seeds: number): Promise<Simulated | undefined> {
  for (let seed = 0; seed < seeds; seed++) {
    const simulated = await runHere(draw(seed, scenario, { faults }), { scenario, faults, record: true });
    if (simulated.run.verdict !== 'pass') return simulated;
  }
  return undefined;
}
const seenIn = (failure: Simulated | undefined): string | undefined => failure?.run.violations[0]?.seen ?? failure?.run.reason;

/** Kept between calls by mistake, as a variable of a module would be. */
let total = 0;

const counterWith = (add: (value: { sum: number }, amount: number) => Promise<number>) =>
  defineActor({ name: 'counter', state: () => ({ sum: 0 }), operations: { add: (ctx, amount: number) => add(ctx.state, amount) } });

const addTo = (counter: ReturnType<typeof counterWith>): ActorSimulationOptions => ({
  actors: [counter],
  notes: () => void (total = 0),
  operations: { add: ({ actor, random }) => actor(counter, random.pick(['a', 'b'])).add(random.between(1, 3)) },
  models: [
    actorModel(counter, {
      initial: () => 0,
      operations: { add: (sum, amount) => ({ state: sum + amount, answer: sum + amount }) },
    }),
  ],
});

describe('a simulation of actors', () => {
  test('passes where the actors are right', { tags: 'full' }, async () => {
    const counter = counterWith((state, amount) => Promise.resolve((state.sum += amount)));
    expect(seenIn(await firstFailure(kelpieSimulation('right', addTo(counter)), 10))).toBeUndefined();
  });

  test('finds an await between the read and the write of a variable', async () => {
    const counter = counterWith(async (state, amount) => {
      const before = total;
      await Promise.resolve();
      total = before + amount;
      state.sum = total;
      return total;
    });
    expect(seenIn(await firstFailure(kelpieSimulation('variable', addTo(counter)), 10))).toMatch(
      /gets \d+ for add\(\d\) of counter:\w, but the model returns \d+/,
    );
  });

  test('shows both writes behind a wrong read, with the calls that made them', async () => {
    const Card = defineActor({
      name: 'card',
      state: () => ({ count: 0 }),
      operations: { charge: (ctx) => ++ctx.state.count, read: (ctx) => ctx.state.count },
    });
    const Order = defineActor({ name: 'order', state: () => ({}), operations: { place: (ctx) => ctx.actor(Card, 'c').charge() } });
    const scenario = kelpieSimulation('paid once', {
      actors: [Card, Order],
      faults: 'none',
      setUp: async ({ actor }) => [await actor(Order, 'o').place(), await actor(Order, 'o').place()],
      operations: { look: ({ actor }) => actor(Card, 'other').read() },
      check: async ({ actor, assert }) => assert((await actor(Card, 'c').read()) === 1, 'it has paid twice'),
    });
    const { run, trace } = (await firstFailure(scenario, 1)) as Simulated;
    const shown = plainLog(run, trace).flatMap((line) => /calls place|has committed version . of card:c/.exec(line) ?? []);
    expect(shown).toEqual(['calls place', 'has committed version 1 of card:c', 'calls place', 'has committed version 2 of card:c']);
  });

  test('finds an effect outside of the context that a conflict repeats', { tags: 'full' }, async () => {
    const Order = defineActor({
      name: 'order',
      state: () => ({ paid: false }),
      operations: {
        async pay(ctx) {
          if (ctx.state.paid) return;
          await fetch('http://bank/pay', { method: 'POST', body: ctx.self.id });
          ctx.state.paid = true;
        },
      },
    });
    const simulation = kelpieSimulation('payments', {
      actors: [Order],
      faults: ['database/conflict'],
      notes: () => [] as string[],
      hosts: {
        bank: (_host, payments) =>
          void createServer((request, response) => {
            request.on('data', (order: Buffer) => payments.push(String(order)));
            request.on('end', () => response.end());
          }).listen(80),
      },
      operations: { pay: ({ actor, random }) => actor(Order, `o${random.int(1_000)}`).pay() },
      check: ({ notes, assert }) => {
        const twice = notes.find((order, index) => notes.indexOf(order) !== index);
        assert(twice === undefined, `order ${twice} was paid twice`);
        return Promise.resolve();
      },
    });
    expect(seenIn(await firstFailure(simulation, 40))).toMatch(/order o\d+ was paid twice/);
  });

  test('fails where an actor refuses a call that the simulation expects to succeed', { tags: 'full' }, async () => {
    const counter = counterWith(() => Promise.reject(new TypeError('a mistake')));
    const failure = await firstFailure(kelpieSimulation('throwing', addTo(counter)), 1);
    expect(failure?.run).toMatchObject({ verdict: 'crash', reason: expect.stringContaining('KelpieError: a mistake') as string });
    expect(failure?.trace.map(({ words }) => words)).toContainEqual(
      expect.stringMatching(/^add of counter:\w throws TypeError: a mistake$/),
    );
  });

  describe('has a caveat with the error', () => {
    type Hooks = Pick<Parameters<typeof defineActor<'alarm', { rings: unknown }, {}>>[0], 'onReminder' | 'onDeactivate' | 'onEnd'>;
    async function caveatsWith(hooks: Hooks): Promise<readonly string[]> {
      const Alarm = defineActor({
        name: 'alarm',
        state: (): { rings: unknown } => ({ rings: 0 }),
        idleMicros: 1_000_000,
        operations: { set: (ctx) => ctx.reminders.set('ring', { afterMicros: 0 }) },
        onReminder: () => undefined,
        ...hooks,
      });
      const scenario = kelpieSimulation('alarms', {
        actors: [Alarm],
        operations: { set: ({ actor, random }) => actor(Alarm, `a${random.int(3)}`).set() },
      });
      const { run } = await runHere(draw(0, scenario, { faults, profile: 'none' }), { scenario, faults });
      expect(run.verdict).toBe('pass');
      return (run.caveats ?? []).map(({ text }) => text);
    }

    test.each(['onReminder', 'onDeactivate'])('that %s throws', { tags: 'full' }, async (hook) => {
      const broken = ({ self }: { readonly self: { readonly id: string } }) => Promise.reject(new TypeError(`a mistake in ${self.id}`));
      expect(await caveatsWith({ [hook]: broken })).toEqual([
        expect.stringContaining(`${hook} of alarm failed (actor-error: a mistake in #)`),
      ]);
    });

    test.each<[string, () => unknown]>([
      ['throws', () => JSON.parse('{')],
      ['rejects', () => Promise.reject(new TypeError('a mistake'))],
    ])('when onEnd %s', { tags: 'full' }, async (_, onEnd) => {
      expect(await caveatsWith({ onEnd })).toEqual([expect.stringContaining('onEnd of alarm failed (actor-error: ')]);
    });

    test('of a reminder whose state cannot be stored', { tags: 'full' }, async () => {
      expect(await caveatsWith({ onReminder: (ctx) => void (ctx.state.rings = 1n) })).toEqual([
        expect.stringContaining('state of alarm:ID'),
      ]);
    });

    test('unless faults can cause it', { tags: 'full' }, async () => {
      expect(await caveatsWith({ onReminder: () => Promise.reject(new KelpieError('timeout', 'too late')) })).toEqual([]);
    });
  });

  test('fails where a client calls a type that is not among its actors', { tags: 'full' }, async () => {
    const other = defineActor({ name: 'other', state: () => 0, operations: {} });
    const { operations } = addTo(counterWith(() => Promise.resolve(0)));
    const failure = await firstFailure(kelpieSimulation('forgotten', { actors: [other], operations }), 1);
    expect(failure?.run.reason).toMatch(/a client calls counter:\w, but the simulation has no such actors/);
  });

  test('fails where an actor calls a type that is not among its actors', { tags: 'full' }, async () => {
    const counter = counterWith(() => Promise.resolve(0));
    const caller = defineActor({ name: 'caller', state: () => 0, operations: { add: (ctx) => ctx.actor(counter, 'a').add(1) } });
    const simulation = kelpieSimulation('forgotten', { actors: [caller], operations: { add: ({ actor }) => actor(caller, 'c').add() } });
    expect(seenIn(await firstFailure(simulation, 1))).toContain('caller:c calls counter:a, but the simulation has no such actors');
  });

  test('refuses options with which a run would do nothing', { tags: 'full' }, () => {
    const right = addTo(counterWith(() => Promise.resolve(0)));
    expect(() => kelpieSimulation('!', right)).toThrow('needs a name with letters or digits');
    expect(() => kelpieSimulation('it', { ...right, actors: [] })).toThrow("simulation 'it' needs actors");
    expect(() => kelpieSimulation('it', { ...right, operations: {} })).toThrow("simulation 'it' needs operations");
    expect(() => kelpieSimulation('it', { ...right, nodes: 0 })).toThrow('needs 1 to 20 nodes, not 0');
    const other = defineActor({ name: 'other', state: () => 0, operations: {} });
    expect(() => kelpieSimulation('it', { ...right, actors: [other] })).toThrow('has a model of counter and no such actors; it has other');
  });
});

describe('correct actors pass', () => {
  const counter = counterWith((state, amount) => Promise.resolve((state.sum += amount)));

  test('with as many concurrent calls as a real node allows', { tags: 'full' }, async () => {
    const Fan = defineActor({
      name: 'fan',
      state: () => 0,
      operations: { out: (ctx) => Promise.all(Array.from({ length: 10 }, (_, i) => ctx.actor(counter, `c${i}`).add(1))) },
    });
    const scenario = kelpieSimulation('fan-out', {
      actors: [counter, Fan],
      faults: 'none',
      operations: { out: ({ actor }) => actor(Fan, 'a').out() },
    });
    const withOwnKnobs = { ...scenario, knobs: KELPIE_KNOBS };
    const seed = Array.from({ length: 100 }).findIndex((_, nth) => draw(nth, withOwnKnobs, { faults }).knobs.callsInFlight < 5);
    expect(seed, "a seed that lowers the limit in Kelpie's own scenarios").not.toBe(-1);
    expect(seenIn(await runHere(draw(seed, scenario, { faults }), { scenario, faults }))).toBeUndefined();
  });

  test('when a client catches the error of a call that cannot be sent', { tags: 'full' }, async () => {
    const simulation = kelpieSimulation('unsent', {
      ...addTo(counter),
      operations: {
        add: ({ actor }) =>
          actor(counter, 'a')
            .add(Number.NaN)
            .catch(() => undefined),
      },
    });
    expect(seenIn(await firstFailure(simulation, 2))).toBeUndefined();
  });
});

test('correct actors are as good as before', async () => {
  const counter = counterWith((state, amount) => Promise.resolve((state.sum += amount)));
  expect(seenIn(await firstFailure(kelpieSimulation('right', { ...addTo(counter), asGoodAsBefore: true }), 3))).toBeUndefined();
});

test('a thousand actors may start at once', { tags: 'full' }, async () => {
  const counter = counterWith((state, amount) => Promise.resolve((state.sum += amount)));
  const setUp = ({ actor }) => Promise.all(Array.from({ length: 1_000 }, (_, i) => actor(counter, `c${i}`).add(1)));
  expect(seenIn(await firstFailure(kelpieSimulation('many', { ...addTo(counter), setUp, faults: 'none' }), 1))).toBeUndefined();
});
