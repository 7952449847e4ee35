import { expect, test, vi } from 'vitest';
import { encodeAnswer } from './call-messages.js';
import { AGAIN, failure } from './call.js';
import { actorRef } from '../values/ids.js';
import { OwnerCache } from './owner-cache.js';
import { RoutedCall } from './routed-call.js';
import { REAL_CAPACITIES } from '../settings/capacities.js';

const actor = actorRef('lab', 'a');
const stored = { ok: true, result: 1, durable: true };
const served = { kind: 'answer', answer: stored };
const at = (node, place = false) => ({ kind: 'elsewhere', node, place });
const reply = (answer) => ({ kind: 'reply', body: encodeAnswer(answer) });
const refusal = (code, more = {}) => reply(failure({ code, message: '', ...more }));
const noType = refusal('not-found', { message: 'there are no actors in namespace lab on node n2' });
const turn = () => new Promise(setImmediate);

/** A call on a node that gives these deliveries in turn, the last one for ever. The test answers its forwards. */
async function route(deliveries, { call = {}, cached, active = false, closed = false } = {}) {
  const [answers, delivered, sent] = [[], [], []];
  const nodes = { suspect: vi.fn(), trust: vi.fn(), refuses: vi.fn() };
  const owners = new OwnerCache(100);
  if (cached) owners.set(actor.key, cached);
  const routed = new RoutedCall(
    {
      node: 'n1',
      config: { hops: 2, forwardMicros: 100 },
      platform: { clock: { monotonicMicros: () => 1_000 }, buggify: () => false },
      emitter: { emit() {}, count() {}, assert: (holds, statement) => expect(holds, statement).toBe(true) },
      capacities: REAL_CAPACITIES,
    },
    {
      nodes,
      owners,
      isOutOfTime: () => closed,
      isActive: () => active,
      deliver: async (one) => deliveries[Math.min(delivered.push(one), deliveries.length) - 1],
      rpc: { request: (to, _, body, micros, patience) => new Promise((settle) => sent.push({ to, body, micros, patience, settle })) },
    },
    { actor, request: 'r', operation: 'add', payload: null, chain: [], hops: 0, deadlineMicros: 1_500, mayRepeat: false, ...call },
    1,
    (answer) => answers.push(answer),
  );
  void routed.run();
  await turn();
  const answer = async (...replies) => {
    for (const one of replies) {
      if (one === 'silence') sent.at(-1).patience.over();
      else sent.at(-1).settle(one);
      await turn();
    }
  };
  const outcomes = () => answers.map(({ ok, error }) => (ok ? 'ok' : `${error.code}${error.unsure ? '?' : ''}`));
  return { routed, delivered, sent, nodes, owners, answer, outcomes };
}

test.each([
  ['at its deadline', [served], { call: { deadlineMicros: 1_000 } }, 'timeout', 0],
  ['on a stopping node', [served], { closed: true }, 'shutting-down', 0],
  ['of an active actor on a stopping node', [served], { closed: true, active: true }, 'ok', 1],
  ['after its last hop', [at('n2')], { call: { hops: 2 } }, 'not-owner', 1],
  ['whose actor ends again and again', [AGAIN], {}, 'actor-deactivated', 20],
  ['whose ended code had called others', [{ ...AGAIN, doubt: 'interrupted' }, AGAIN], {}, 'actor-deactivated?', 20],
  ['that another node has forwarded, with a cached owner,', [served], { cached: 'n2', call: { hops: 1 } }, 'ok', 1],
  ['of an active actor with a cached owner', [served], { cached: 'n2', active: true }, 'ok', 1],
])('a call %s ends on this node', async (_, deliveries, options, outcome, times) => {
  const { outcomes, delivered, sent } = await route(deliveries, options);
  expect([outcomes(), delivered.length, sent]).toEqual([[outcome], times, []]);
});

test.each([
  [AGAIN, false],
  [{ ...AGAIN, started: true }, true],
  [{ ...AGAIN, doubt: 'interrupted' }, true],
])('after %j a call may be a repetition: %s', async (first, mayRepeat) => {
  const { delivered, outcomes } = await route([first, served]);
  expect([delivered[1].mayRepeat, outcomes()]).toEqual([mayRepeat, ['ok']]);
});

test.each([true, false])('a forward passes on hops and time, and only an owner is cached; to be placed: %s', async (place) => {
  const { routed, sent, owners, nodes, answer, outcomes } = await route([at('n2', place)]);
  expect(sent).toMatchObject([{ to: 'n2', micros: 500, patience: { micros: 100 }, body: { hops: 1, timeoutMicros: 500, place } }]);
  expect(routed.forwarded).toBe(true);
  await answer(reply(stored));
  expect([outcomes(), routed.forwarded, owners.get(actor.key)]).toEqual([['ok'], false, place ? undefined : 'n2']);
  expect([nodes.trust.mock.calls, nodes.suspect.mock.calls]).toEqual([[['n2']], []]);
});

test.each([
  ['silence', 'silence', true, 'node-unavailable?', 3],
  ['a time-out', { kind: 'timeout' }, false, 'node-unavailable?', 0],
  ['a message that cannot be sent', { kind: 'unsendable' }, false, 'node-unavailable', 3],
  ['a node that is not the owner', refusal('not-owner'), true, 'node-unavailable', 0],
  ['an owner without the type', noType, false, 'node-unavailable', 0],
])('after %s a call looks for the owner again, three times in all', async (_, failed, place, outcome, suspected) => {
  const { answer, outcomes, delivered, nodes } = await route([at('n2', place)]);
  await answer(failed, failed, failed);
  expect([outcomes(), delivered.length, nodes.suspect.mock.calls.length]).toEqual([[outcome], 3, suspected]);
});

test('chosen nodes without the type do not use up the forwards of a call', async () => {
  const { answer, outcomes, nodes } = await route([at('n2', true)]);
  await answer(noType, noType, noType, reply(stored));
  expect(outcomes()).toEqual(['ok']);
  expect(nodes.refuses).toHaveBeenCalledWith('n2', actor);
});

test.each([
  [refusal('shutting-down'), 'shutting-down', undefined],
  [refusal('overloaded'), 'overloaded', 'n2'],
  [refusal('store-unavailable'), 'store-unavailable', undefined],
  [refusal('not-found'), 'not-found', 'n2'],
  [refusal('not-owner', { unsure: true }), 'not-owner?', undefined],
])('the refusal %j of a cached owner is the answer', async (refused, outcome, cached) => {
  const { answer, outcomes, owners, sent } = await route([served], { cached: 'n2' });
  await answer(refused);
  expect([outcomes(), owners.get(actor.key), sent[0].body.place]).toEqual([[outcome], cached, false]);
});

test.each([
  [99, 0],
  [100, 1],
])('a node that is silent for all %i us of a call is suspected %i times', async (micros, times) => {
  const { answer, nodes, sent } = await route([at('n2')], { call: { deadlineMicros: 1_000 + micros } });
  await answer('silence');
  expect([sent[0].patience.micros, nodes.suspect.mock.calls.length]).toEqual([micros, times]);
});

test.each([
  [stored, ['ok'], 1],
  [{ ...stored, durable: false }, [], 2],
])('the late answer %j ends a call only if it is stored, and nothing is sent after that', async (late, expected, forwards) => {
  let found;
  const { answer, outcomes, sent } = await route([at('n2'), new Promise((resolve) => (found = resolve))]);
  await answer('silence', reply(late));
  found(at('n3'));
  await turn();
  expect([outcomes(), sent.length]).toEqual([expected, forwards]);
});

test('an abandoned call has one answer, whatever comes later', async () => {
  const { routed, answer, outcomes, owners } = await route([at('n2')]);
  routed.abandon();
  await answer('silence', reply(stored));
  expect([outcomes(), owners.get(actor.key)]).toEqual([['shutting-down?'], 'n2']);
});
