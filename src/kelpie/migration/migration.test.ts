import { describe, expect, test, vi } from 'vitest';
import type { DatabaseEvent, PacketEvent } from '../../core/seams.js';
import type { ActorType } from '../actor/actor.js';
import { KelpieClient } from '../calls/client.js';
import type { KelpieConfig } from '../settings/config.js';
import { KelpieError } from '../values/errors.js';
import { type ClusterRun, simulateCluster, type Stage, type KelpieTraceEvent } from '../fixtures/simulated-cluster.js';
import { type ActorRef, actorRef } from '../values/ids.js';
import { KelpieNode } from '../node.js';
import { decodeOrder } from './messages.js';
import { type AbortedStep, migrate, type MigrationSteps } from './migration-steps.js';
import { Migrations } from './migrations.js';
import { SECOND } from '../../core/time.js';
import * as claiming from '../ownership/claims.js';
import * as migrationSteps from './migration-steps.js';
import { termEnd } from '../ownership/lease-judge.js';
import { replace } from '../fixtures/replace.js';

/** A slow machine needs more than the default for tens of cluster runs. */
vi.setConfig({ testTimeout: 20_000 });

const NODES = ['n1', 'n2', 'n3'];

/** An actor starts where it is called. */
const CONFIG: Partial<KelpieConfig> = {
  placement: 'affinity',
  leaseMicros: 6 * SECOND,
  leaseRenewMicros: SECOND,
  leaseGraceMicros: 500_000,
  leaseSkewMicros: 300_000,
  forwardMicros: 2 * SECOND,
  migrationStepMicros: SECOND,
  migrationCooldownMicros: 10 * SECOND,
};

const counter: ActorType<{ n: number }> = {
  namespace: 'counter',
  create: () => ({
    initialState: () => ({ n: 0 }),
    async invoke(ctx, operation) {
      if (operation === 'get') return ctx.state.n;
      ctx.state.n += 1;
      await ctx.kv.set('last', ctx.state.n);
      return ctx.state.n;
    },
  }),
};

interface Act extends Stage {
  readonly client: KelpieClient;
  sleep(seconds: number): Promise<void>;
}

const play = <T>(script: (act: Act) => Promise<T>, seed = 1, seconds = 120): Promise<ClusterRun<T>> =>
  simulateCluster({
    nodes: NODES.length,
    seed,
    micros: seconds * SECOND,
    serve: (platform) => new KelpieNode(platform, { config: CONFIG, actors: [counter as ActorType], services: [new Migrations()] }).run(),
    script: (stage) =>
      script({
        ...stage,
        client: new KelpieClient(stage.platform, { nodes: NODES, attemptMicros: 2 * SECOND }),
        sleep: (by) => stage.platform.clock.sleep(by * SECOND),
      }),
  });

type Body<Type extends KelpieTraceEvent['body']['type']> = Extract<KelpieTraceEvent['body'], { readonly type: Type }>;

const eventsOf = <Type extends KelpieTraceEvent['body']['type']>(
  eventLog: readonly KelpieTraceEvent[],
  type: Type,
): readonly (Body<Type> & { readonly node: string })[] =>
  eventLog.filter(({ body }) => body.type === type).map(({ body, node }) => ({ ...(body as Body<Type>), node }));

const holderOf = (eventLog: readonly KelpieTraceEvent[], actor: ActorRef): string => {
  const claims = eventsOf(eventLog, 'claim.commit').filter((claim) => claim.actor === actor.key);
  return claims[claims.length - 1]?.node ?? 'nobody';
};

const otherThan = (node: string): string => NODES.find((other) => other !== node) ?? 'n1';

/**
 * Checks that no token is granted twice, that no invocation starts under a token older than an emitted one, and that none starts at the
 * source between the stop of a migration and its next claim.
 */
function expectOneActivation(eventLog: readonly KelpieTraceEvent[]): void {
  const newest = new Map<string, { readonly token: number; readonly claim: string }>();
  const stopped = new Map<string, number>();
  for (const { body } of eventLog) {
    if (body.type === 'claim.commit') {
      const before = newest.get(body.actor);
      if (before !== undefined && before.claim !== body.claim) expect(body.token).not.toBe(before.token);
      if (before === undefined || body.token > before.token) newest.set(body.actor, body);
    }
    if (body.type === 'migrate.stop') stopped.set(body.actor, body.token);
    if (body.type === 'invoke.start') {
      expect(body.token).toBeGreaterThanOrEqual(newest.get(body.actor)?.token ?? 0);
      expect(body.token).toBeGreaterThan(stopped.get(body.actor) ?? 0);
    }
  }
}

describe('a migration', () => {
  test.each([
    ['costs a call with a request id no further commit', false, 1],
    ['keeps such calls on trial where an owner was lost before', true, 3],
  ])('%s', async (_, losesOwner, commits) => {
    const actor = actorRef('counter', 'a');
    const { result } = await play(async ({ client, eventLog, world }) => {
      await client.invoke(actor, 'add', null);
      const first = holderOf(eventLog, actor);
      if (losesOwner) world.kill(first, 'a test');
      await client.invoke(actor, 'add', null);
      const to = NODES.find((node) => node !== first && node !== holderOf(eventLog, actor)) ?? first;
      await client.migrate(actor, to);
      const before = eventLog.length;
      await client.invoke(actor, 'add', null, { requestId: 'mine' });
      return eventLog.slice(before).filter(({ node, body }) => node === to && (body.type as string) === 'database').length;
    });
    expect(result).toBe(commits);
  });

  test('puts no call on trial that reaches the target before the order to start', async () => {
    replace(migrationSteps, 'migrate', (migrate) => (steps) => migrate({ ...steps, start: async () => {} }));
    const actor = actorRef('counter', 'a');
    const { result } = await play(async ({ client, eventLog }) => {
      await client.invoke(actor, 'add', null);
      const to = otherThan(holderOf(eventLog, actor));
      await client.migrate(actor, to);
      await client.invoke(actor, 'get', null);
      const before = eventLog.length;
      await client.invoke(actor, 'add', null, { requestId: 'mine' });
      return eventLog.slice(before).filter(({ node, body }) => node === to && (body.type as string) === 'database').length;
    });
    expect(result).toBe(1);
  });

  test('moves the actor with its state, under the token that the move has written', async () => {
    const actor = actorRef('counter', 'a');
    const { result, eventLog } = await play(async ({ client, eventLog: sofar }) => {
      await client.invoke(actor, 'add', null);
      const from = holderOf(sofar, actor);
      const to = otherThan(from);
      const moved = await client.migrate(actor, to);
      return { from, to, moved, answer: await client.invoke(actor, 'add', null), holder: holderOf(sofar, actor) };
    });
    expect(result.moved).toEqual({ kind: 'ok', result: null });
    expect(result.answer).toEqual({ kind: 'ok', result: 2 });
    expect(result.holder).toBe(result.to);
    const [move] = eventsOf(eventLog, 'migrate.move');
    expect(move).toMatchObject({ node: result.from, to: result.to, token: 1, newToken: 2 });
    expect(eventsOf(eventLog, 'activate.load').map(({ node, token, stateVersion }) => [node, token, stateVersion])).toEqual([
      [result.from, 1, 0],
      [result.to, 2, 1],
    ]);
    const steps = eventLog.filter(({ body }) => body.type.startsWith('migrate.')).map(({ body }) => body.type);
    expect(steps).toEqual(['migrate.prepare', 'migrate.stop', 'migrate.transfer', 'migrate.move', 'migrate.start', 'migrate.redirect']);
    expectOneActivation(eventLog);
  });

  test('answers every call that arrives meanwhile', async () => {
    const actor = actorRef('counter', 'a');
    const { result, eventLog } = await play(async ({ client, eventLog: sofar }) => {
      await client.invoke(actor, 'add', null);
      const calls = Array.from({ length: 20 }, () => client.invoke(actor, 'add', null));
      const moved = client.migrate(actor, otherThan(holderOf(sofar, actor)));
      const late = Array.from({ length: 20 }, () => client.invoke(actor, 'add', null));
      return { moved: await moved, answers: await Promise.all([...calls, ...late]) };
    });
    expect(result.moved.kind).toBe('ok');
    expect(result.answers.map((answer) => (answer.kind === 'ok' ? answer.result : answer)).sort((a, b) => Number(a) - Number(b))).toEqual(
      Array.from({ length: 40 }, (_, i) => i + 2),
    );
    expectOneActivation(eventLog);
  });

  test('is refused during the cool-down, to the current owner, and for an inactive actor', async () => {
    const actor = actorRef('counter', 'a');
    const { result } = await play(async ({ client, sleep, eventLog }) => {
      const nowhere = await client.migrate(actor, 'n1');
      await client.invoke(actor, 'add', null);
      const from = holderOf(eventLog, actor);
      const to = otherThan(from);
      const self = await client.migrate(actor, from);
      const first = await client.migrate(actor, to);
      const back = await client.migrate(actor, from);
      await sleep(11.3);
      return { nowhere, self, first, back, later: await client.migrate(actor, from), holder: holderOf(eventLog, actor) === from };
    });
    expect(result).toMatchObject({
      nowhere: { kind: 'error', error: { code: 'not-found' } },
      self: { kind: 'error', error: { code: 'invalid-argument' } },
      first: { kind: 'ok' },
      back: { kind: 'error', error: { code: 'overloaded' } },
      later: { kind: 'ok' },
      holder: true,
    });
  });
});

describe('an order without an answer', () => {
  /** Migrates an actor while the messages chosen by `drops` are lost, and then reads it. */
  const ordered = (drops: (event: PacketEvent, seen: Pick<Act, 'eventLog'> & Record<'asker' | 'from', string>) => boolean) => {
    const actor = actorRef('counter', 'a');
    return play(async ({ client, judges, platform, sleep, eventLog }) => {
      await client.invoke(actor, 'add', null);
      const from = holderOf(eventLog, actor);
      const to = otherThan(from);
      const seen = { asker: platform.node, eventLog, from };
      let isLossy = true;
      judges.packet = (event) => (isLossy && event.phase === 'send' && drops(event, seen) ? { kind: 'drop' } : undefined);
      const moved = await client.migrate(actor, to);
      isLossy = false;
      await sleep(1);
      return { moved, to, holder: holderOf(eventLog, actor), answer: await client.invoke(actor, 'add', null) };
    });
  };
  const isMoved = (eventLog: readonly KelpieTraceEvent[]): boolean => eventLog.some(({ body }) => body.type === 'migrate.redirect');

  test('is repeated, and finds the actor at its target', async () => {
    let lost = 0;
    const { result, eventLog } = await ordered((event, { asker, eventLog: sofar, from }) => {
      const isAnswer = event.from === from && event.to === asker && isMoved(sofar);
      lost += isAnswer ? 1 : 0;
      return isAnswer && lost === 1;
    });
    expect(lost).toBe(1);
    expect(result.moved).toEqual({ kind: 'ok', result: null });
    expect(result.holder).toBe(result.to);
    expect(result.answer).toEqual({ kind: 'ok', result: 2 });
    expect(eventsOf(eventLog, 'migrate.move').length).toBe(1);
    expectOneActivation(eventLog);
  });

  test('is sent to another node when the first one did not get it', async () => {
    const { result, eventLog } = await ordered(({ from, to }, { asker, from: holder }) => from === asker && to === holder);
    expect(result.moved).toEqual({ kind: 'ok', result: null });
    expect(eventsOf(eventLog, 'migrate.move').length).toBe(1);
  });

  test('has an unknown outcome in the end', async () => {
    const { result } = await ordered(({ to }, { asker, eventLog }) => to === asker && isMoved(eventLog));
    expect(result.moved).toMatchObject({ kind: 'unknown', error: { code: 'timeout' } });
    expect(result.holder).toBe(result.to);
  });
});

test('malformed orders are refused with the name of the field', () => {
  expect(() => decodeOrder({ operation: 'reboot' })).toThrow(/operation must be migrate/);
  expect(() => decodeOrder({ operation: 'migrate', actor: 'a', to: 'n1' })).toThrow(/namespace:id/);
  expect(() => decodeOrder({ operation: 'migrate', actor: 'a:b', to: 'n 1' })).toThrow(/node id/);
  expect(() => decodeOrder(null)).toThrow(/operation/);
});

/** Runs a migration in which one step fails, and returns the steps that ran. */
async function stepsDone(failing: AbortedStep | undefined): Promise<readonly string[]> {
  const done: string[] = [];
  const step = (name: AbortedStep) => () => {
    if (name === failing) return Promise.reject(new KelpieError('timeout', 'planned'));
    done.push(name);
    return Promise.resolve();
  };
  const steps: MigrationSteps = {
    prepare: step('prepare'),
    stop: step('stop'),
    transfer: step('transfer'),
    move: step('move'),
    start: () => Promise.resolve(void done.push('start')),
    redirect: () => void done.push('redirect'),
    abort: (at, { code }) => void done.push(`abort ${at} ${code}`),
  };
  await migrate(steps).catch((error: unknown) => void done.push(`thrown ${KelpieError.from(error).code}`));
  return done;
}

test('every failure before the move aborts the migration, and no later step runs', async () => {
  expect(await stepsDone(undefined)).toEqual(['prepare', 'stop', 'transfer', 'move', 'start', 'redirect']);
  expect(await stepsDone('prepare')).toEqual(['abort prepare timeout', 'thrown timeout']);
  expect(await stepsDone('stop')).toEqual(['prepare', 'abort stop timeout', 'thrown timeout']);
  expect(await stepsDone('transfer')).toEqual(['prepare', 'stop', 'abort transfer timeout', 'thrown timeout']);
  expect(await stepsDone('move')).toEqual(['prepare', 'stop', 'transfer', 'abort move timeout', 'thrown timeout']);
});

/** A fault during one migration. Afterwards one node must serve the actor, with nothing lost. */
type Damage = (act: Act, at: { readonly from: string; readonly to: string }) => void;

/** Migrates under a fault, with calls before, during and after it. Returns the last count. */
async function sufferOnce(act: Act, actor: ActorRef, damage: Damage): Promise<{ readonly acknowledged: number; readonly last: number }> {
  const { client, eventLog, sleep, judges } = act;
  let acknowledged = 0;
  const add = async (): Promise<void> => {
    if ((await client.invoke(actor, 'add', null)).kind === 'ok') acknowledged += 1;
  };
  await add();
  const from = holderOf(eventLog, actor);
  damage(act, { from, to: otherThan(from) });
  await Promise.all([client.migrate(actor, otherThan(from), { deadlineMicros: 10 * SECOND }), add(), add()]);
  await sleep(1);
  delete judges.packet;
  delete judges.database;
  delete judges.step;
  await add();
  const got = await client.invoke(actor, 'get', null);
  return { acknowledged, last: got.kind === 'ok' ? Number(got.result) : -1 };
}

const expectServed = ({ acknowledged, last }: { readonly acknowledged: number; readonly last: number }): void => {
  expect(acknowledged).toBe(4);
  expect(last).toBe(4);
};

describe('a node that dies during a migration', () => {
  test.each(['source', 'target'] as const)('as the %s, at each of its steps', { tags: 'slow' }, async (role) => {
    const tries = 40;
    const { result, eventLog } = await sweep(role, tries, (k) => ({ judges, eventLog: sofar }, { from, to }) => {
      const victim = role === 'source' ? from : to;
      const begun = sofar.length;
      let left = k;
      let struck = false;
      judges.step = ({ node }) => {
        if (node !== victim || struck || sofar.length === begun || left-- > 0) return undefined;
        struck = true;
        return { kind: 'crash' };
      };
    });
    for (const outcome of result) expectServed(outcome);
    expectOneActivation(eventLog);
    // The faults covered the whole migration: some were aborted or interrupted, some had moved the actor.
    expect(eventsOf(eventLog, 'migrate.prepare').length).toBeGreaterThan(eventsOf(eventLog, 'migrate.move').length);
    expect(eventsOf(eventLog, 'migrate.move').length).toBeGreaterThan(0);
    expect(eventsOf(eventLog, 'migrate.move').length).toBeLessThan(tries);
  });
});

/** Repeats a fault at successive moments in one run, each with its own actor. */
const sweep = (label: string, tries: number, damage: (k: number) => Damage) =>
  play(
    async (act) => {
      const results = [];
      for (let k = 0; k < tries; k++) results.push(await sufferOnce(act, actorRef('counter', `${label}-${k}`), damage(k)));
      return results;
    },
    1,
    3_000,
  );

const linked = ({ from, to }: PacketEvent, a: string, b: string): boolean => (from === a && to === b) || (from === b && to === a);

describe('a network failure during a migration', () => {
  test('loses any single message between the two nodes', async () => {
    const { result, eventLog } = await sweep('lost', 16, (k) => ({ judges }, { from, to }) => {
      let left = k;
      judges.packet = (event) => (event.phase === 'send' && linked(event, from, to) && left-- === 0 ? { kind: 'drop' } : undefined);
    });
    for (const outcome of result) expectServed(outcome);
    expectOneActivation(eventLog);
    expect(new Set(eventsOf(eventLog, 'migrate.abort').map(({ step }) => step))).toEqual(new Set(['prepare', 'transfer']));
  });

  test('separates the two nodes from any message on', async () => {
    const { result, eventLog } = await sweep('cut', 12, (k) => ({ judges }, { from, to }) => {
      let left = k;
      judges.packet = (event) => (event.phase === 'send' && linked(event, from, to) && left-- <= 0 ? { kind: 'drop' } : undefined);
    });
    for (const outcome of result) expectServed(outcome);
    expectOneActivation(eventLog);
    expect(eventsOf(eventLog, 'migrate.abort').length).toBeGreaterThan(2);
  });
});

describe('an actor that is moved back', () => {
  test('is activated at its first source, which does not know yet that it has moved the actor away', async () => {
    const actor = actorRef('counter', 'back');
    const { result, eventLog } = await play(async ({ client, judges, sleep, eventLog: sofar }) => {
      await client.invoke(actor, 'add', null);
      // The client asks the same node as before, which becomes the target.
      const to = holderOf(sofar, actor);
      const from = otherThan(to);
      await client.migrate(actor, from);
      // After the cool-down, and well before the renewal of leases, which would also inform the source.
      await sleep(11.3);
      const begun = sofar.length;
      let lost = false;
      judges.packet = (event) => {
        const isOrder =
          eventsOf(sofar.slice(begun), 'migrate.move').length > 0 && event.phase === 'send' && event.from === from && event.to === to;
        if (lost || !isOrder) return undefined;
        lost = true;
        return { kind: 'drop' };
      };
      const first = client.migrate(actor, to);
      while (!lost) await sleep(0.001);
      // The target was not asked to start the actor. It claims the actor for a call, and is then asked to move it back.
      await client.invoke(actor, 'add', null);
      const back = client.migrate(actor, from);
      while (eventsOf(sofar.slice(begun), 'migrate.start').length === 0) await sleep(0.001);
      const heard = sofar.slice(begun).some(({ node, body }) => node === from && ['migrate.redirect', 'activate.drop'].includes(body.type));
      await sleep(5);
      const up = eventsOf(sofar.slice(begun), 'activate.done').map(({ node, token }) => [node, token]);
      return { from, to, heard, moved: [(await first).kind, (await back).kind], up, answer: await client.invoke(actor, 'add', null) };
    });
    const { from, to, ...seen } = result;
    expect(seen).toEqual({
      heard: false,
      moved: ['ok', 'ok'],
      up: [
        [to, 4],
        [from, 5],
      ],
      answer: { kind: 'ok', result: 3 },
    });
    expectOneActivation(eventLog);
  });
});

describe('a database failure during a migration', () => {
  const duringMove =
    (answer: (event: DatabaseEvent, nth: number) => ReturnType<NonNullable<Stage['judges']['database']>>): Damage =>
    ({ judges, eventLog }, { from }) => {
      const begun = eventLog.length;
      let nth = 0;
      judges.database = (event) => {
        if (event.node !== from || !eventLog.slice(begun).some(({ body }) => body.type === 'migrate.transfer')) return undefined;
        nth += 1;
        return answer(event, nth);
      };
    };

  test.each([true, false])('loses the answer to the move (applied: %s)', async (applied) => {
    const { result, eventLog } = await sweep(`unknown-${applied}`, 3, () =>
      duringMove(({ operation }, nth) => (operation === 'commit' && nth <= 6 ? { kind: 'fail', code: 1021, applied } : undefined)),
    );
    for (const outcome of result) expectServed(outcome);
    expectOneActivation(eventLog);
    expect(eventsOf(eventLog, 'migrate.move').length).toBe(3);
  });

  test.each([true, false])('lasts for a while from the move on (applied: %s)', async (applied) => {
    const { result, eventLog } = await sweep(`away-${applied}`, 3, () =>
      duringMove(({ operation }) =>
        operation === 'commit'
          ? { kind: 'fail', code: 1031, applied }
          : operation === 'read'
            ? { kind: 'fail', code: 1031, applied: false }
            : undefined,
      ),
    );
    for (const { acknowledged, last } of result) expect(last).toBeGreaterThanOrEqual(acknowledged);
    expectOneActivation(eventLog);
    expect(eventsOf(eventLog, 'migrate.abort').map(({ step }) => step)).toContain('move');
  });

  test('never ends, so it stays unknown whether the actor was moved', async () => {
    const actor = actorRef('counter', 'a');
    const { result } = await play(async ({ client, judges, eventLog }) => {
      await client.invoke(actor, 'add', null);
      judges.database = () =>
        eventsOf(eventLog, 'migrate.transfer').length > 0 ? { kind: 'fail', code: 1031, applied: false } : undefined;
      return client.migrate(actor, otherThan(holderOf(eventLog, actor)));
    });
    expect(result).toMatchObject({ kind: 'unknown', error: { unsure: true } });
  });
});

describe('known bugs', () => {
  test('a failed migration that is not aborted leaves the actor without an owner', { tags: 'slow' }, async () => {
    replace(migrationSteps, 'migrate', () => async (steps) => {
      for (const step of ['prepare', 'stop', 'transfer', 'move'] as const) await steps[step]();
      await steps.start();
      steps.redirect();
    });
    const cut = () =>
      sweep('cut', 8, (k) => ({ judges }, { from, to }) => {
        let left = k;
        judges.packet = (event) => (event.phase === 'send' && linked(event, from, to) && left-- <= 0 ? { kind: 'drop' } : undefined);
      });
    const served = (await cut()).result.map(({ acknowledged }) => acknowledged);
    expect(Math.min(...served)).toBeLessThan(4);
  });

  test('a target that starts before the move serves at the same time as the source', async () => {
    replace(migrationSteps, 'migrate', () => async (steps) => {
      let step: AbortedStep = 'prepare';
      try {
        for (step of ['prepare', 'stop', 'transfer'] as const) await steps[step]();
        await steps.start();
        step = 'move';
        await steps.move();
      } catch (error) {
        steps.abort(step, KelpieError.from(error));
        throw error;
      }
      steps.redirect();
    });
    // The target takes the order to start for its claim.
    replace(claiming, 'claimActors', (claimActors) => async (runtime, requests) => {
      const [request] = requests;
      if (request?.startMicros === undefined) return claimActors(runtime, requests);
      const untilMicros = termEnd(request.startMicros, runtime.config);
      const token = 2;
      runtime.emitter.emit({
        type: 'claim.commit',
        actor: request.actor.key,
        claim: request.claim,
        token,
        generation: token,
        previous: null,
        version: -1,
        count: 1,
        capacity: 1,
      });
      return [{ kind: 'held', held: { ...request, token, placement: new Uint8Array(0), untilMicros } }];
    });
    const { eventLog } = await sweep('early', 2, () => ({ judges, eventLog: sofar }, { from }) => {
      const begun = sofar.length;
      judges.database = (event) =>
        event.node === from && event.operation === 'commit' && sofar.slice(begun).some(({ body }) => body.type === 'migrate.start')
          ? { kind: 'fail', code: 1031, applied: false }
          : undefined;
    });
    expect(() => expectOneActivation(eventLog)).toThrow();
  });
});

test('a target that stops during a migration never keeps the actor', async () => {
  let movedLate = 0;
  for (let micros = 2_000; micros <= 8_000; micros += 250) {
    const script = async ({ client, platform, world, sleep, eventLog: log }) => {
      const actor = actorRef('counter', 'a');
      await client.invoke(actor, 'add', null);
      const target = NODES.find((node) => node !== holderOf(log, actor));
      platform.clock.after(micros, () => world.stop(target));
      await client.migrate(actor, target);
      await sleep(0.1);
      return (await client.invoke(actor, 'get', null, { deadlineMicros: SECOND })).kind;
    };
    const { result, eventLog } = await play(script, 1, 4);
    expect(result, `a stop after ${micros} us`).toBe('ok');
    if (eventsOf(eventLog, 'migrate.move').length > 0) movedLate += eventsOf(eventLog, 'claim.release-void').length;
  }
  expect(movedLate).toBeGreaterThan(0);
});
