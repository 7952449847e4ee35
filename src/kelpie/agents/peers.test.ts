/** What the model, the tools and the caller of an agent see when a service misbehaves. */
import { expect, test } from 'vitest';
import { ServiceError } from '../../core/ports.js';
import { SECOND } from '../../core/time.js';
import { KelpieClient } from '../calls/client.js';
import { eventsOf } from '../fixtures/lab.js';
import { simulateCluster } from '../fixtures/simulated-cluster.js';
import { KelpieNode } from '../node.js';
import { fromUtf8, utf8 } from '../values/json.js';
import { AgentNode } from './agent-node.js';
import { AgentService } from './agent-service.js';

const TOOLS = [{ name: 'pay' }, { name: 'book', repeatable: true }, { name: 'write', program: 'append' }];
const says = (text) => [200, { type: 'text', text }];

/** Calls the tool that a message names. */
function obedient({ messages }) {
  const { role, content } = messages.at(-1);
  return role === 'user' && ['pay', 'book'].includes(content) ? [200, { type: 'tool-call', name: content }] : says('ok');
}

const inTurn =
  (...responses) =>
  () =>
    responses.length > 1 ? responses.shift() : responses[0];

/** A service returns status, body and headers, or the code of a ServiceError. */
async function converse(texts, given, options = {}) {
  const handlers = { model: obedient, ...given };
  const requests = { model: [], tools: [] };
  let answered = { messages: [] };
  const { result: ends, eventLog } = await simulateCluster({
    nodes: 1,
    micros: 400 * SECOND,
    serve(bare) {
      async function call({ service, body, headers: sent, timeoutMicros }) {
        const request = { ...JSON.parse(fromUtf8(body)), key: sent['idempotency-key'], at: bare.clock.monotonicMicros() };
        requests[service].push(request);
        await bare.clock.sleep(1_000);
        const response = await handlers[service](request, { clock: bare.clock, timeoutMicros });
        if (typeof response === 'string') throw new ServiceError(response, 'a test');
        const [status, answer, headers = {}] = response;
        if (service === 'model' && status === 200) answered = request;
        return { status, headers, body: utf8(JSON.stringify(answer)) };
      }
      const platform = { ...bare, services: { call, has: (service) => service in handlers } };
      const agents = new AgentNode(platform, options);
      return new KelpieNode(platform, { config: {}, actors: agents.actors, services: [agents] }).run();
    },
    async script({ platform }) {
      const agents = new AgentService(new KelpieClient(platform, { nodes: ['n1'] }), platform.clock);
      await agents.create('a', { name: 'A', tools: TOOLS });
      const all = [];
      for (const text of texts) all.push((await agents.sendMessage('a', text)).result);
      return all;
    },
  });
  const heard = answered.messages.slice(1);
  return { ends, requests, eventLog, heard: heard.map(({ content }) => content) };
}

test('the model gets a long conversation whole', async () => {
  const { heard, ends } = await converse(Array.from({ length: 40 }, (_, i) => `m${i + 1}`));
  expect([heard[0], heard.length, ends.at(-1).warning]).toEqual(['m1', 79, undefined]);
});

test.each([
  ['does not fit', 26, 16_000, 'm2', 'the oldest 2 turns'],
  ['is no longer stored', 251, 0, 'm2', 'the oldest 2 turns'],
])('a result says that a part of the conversation %s', async (_, count, length, first, lacking) => {
  const { heard, ends } = await converse(Array.from({ length: count }, (_, i) => `m${i + 1}`.padEnd(length === 0 ? 0 : length - 200)));
  expect([heard[0].trim(), ends.at(-2).warning]).toEqual([first, undefined]);
  expect(ends.at(-1).warning).toEqual({ code: 'conversation-shortened', message: expect.stringContaining(lacking) });
});

test.each([[[408, 'late']], [[409, 'locked']], ['truncated']])('the model is asked again after %j', async (failure) => {
  const { ends, requests } = await converse(['a'], { model: inTurn(failure, says('ok')) });
  expect([ends[0].answer, requests.model.length]).toEqual(['ok', 2]);
});

test.each([
  [{}, 600 * SECOND],
  [{ peerMicros: 40 * SECOND }, 40 * SECOND],
  [{ peerMicros: 40 * SECOND, modelMicros: 50 * SECOND }, 50 * SECOND],
])('with the settings %j, a request to the model gets %d microseconds', async (options, micros) => {
  const { ends } = await converse(['a'], { model: (_, { timeoutMicros }) => says(String(timeoutMicros)) }, options);
  expect(ends[0].answer).toBe(String(micros));
});

test('failed messages do not displace the conversation before them', async () => {
  const model = ({ messages }) => (messages.at(-1).content === 'bad' ? [403, 'flagged'] : says('ok'));
  const { heard, ends, eventLog } = await converse(['first', ...Array(34).fill('bad'), 'last'], { model });
  expect(heard).toEqual(['first', 'ok', 'last']);
  expect(ends[1].error).toEqual({ code: 'model-status-403', message: expect.stringContaining('flagged') });
  expect(eventsOf(eventLog, 'peer.fail')).toHaveLength(34);
});

test('a rejected conversation loses its oldest exchanges, and has a new key each time', async () => {
  const model = ({ messages }) => (messages.length > 6 ? [400, 'too long'] : says('ok'));
  const { heard, requests } = await converse(['1', '2', '3', '4', '5'], { model });
  expect(heard).toEqual(['3', 'ok', '4', 'ok', '5']);
  expect(new Set(requests.model.map(({ key }) => key)).size).toBe(7);
});

const inTries = (failures) => failures.flatMap((failure) => [1, 4].map((peerTries) => ({ failure, peerTries })));
const REFUSALS = inTries([...[400, 403, 413, 422, 429, 500, 503].map((status) => [status, 'no']), [200, 'no completion']]);
const FAILURES = [...REFUSALS, ...inTries([[429, 'no', { 'retry-after': '2' }], 'reset', 'timeout'])];

const counting = ({ messages }) => says(`${messages.length}`);

test.each(REFUSALS)('an agent goes on if a long conversation fails with $failure in $peerTries tries, and says so', async (row) => {
  const model = (request) => (request.messages.length > 6 ? row.failure : counting(request));
  const { ends, eventLog } = await converse(['1', '2', '3', '4', '5', '6'], { model }, { peerTries: row.peerTries });
  expect(ends.slice(0, 3).map(({ warning }) => warning)).toEqual(Array(3).fill(undefined));
  const done = ends.slice(3).filter(({ status }) => status === 'done');
  expect(done.length).toBeGreaterThanOrEqual(row.peerTries === 1 ? 1 : 2);
  for (const { warning } of done)
    expect(warning).toEqual({ code: 'conversation-shortened', message: expect.stringMatching(/oldest \d+ turns/) });
  expect(eventsOf(eventLog, 'peer.shorten')).toHaveLength(done.length);
});

test.each(FAILURES)('an outage with $failure in $peerTries tries costs no history, whenever it ends', { tags: 'slow' }, async (row) => {
  for (let failures = 1; failures <= 2 * row.peerTries + 3; failures++) {
    let nth = -3;
    const model = (request) => (++nth > 0 && nth <= failures ? row.failure : counting(request));
    const { ends, eventLog } = await converse(['1', '2', '3', '4', '5', '6'], { model }, { peerTries: row.peerTries });
    const answers = ends.flatMap(({ answer }) => answer ?? []);
    expect(answers).toEqual(answers.map((_, at) => `${2 * at + 2}`));
    expect(eventsOf(eventLog, 'peer.shorten')).toEqual([]);
  }
});

const LIMITS = {
  'more than half of the time':
    () =>
    async (request, { clock, timeoutMicros }) => {
      await clock.sleep(Math.min(timeoutMicros, 0.6 * SECOND));
      return timeoutMicros < 0.6 * SECOND ? 'timeout' : counting(request);
    },
  'the whole quota': () => {
    let freeAt = 0;
    return (request) => {
      if (request.at < freeAt) return [429, 'no', { 'retry-after': '1' }];
      freeAt = request.at + 2_000;
      return counting(request);
    };
  },
};

test.each(Object.keys(LIMITS))('an agent gets its conversation back after an outage, if one request takes %s', async (name) => {
  const limited = LIMITS[name]();
  const model = (request, place) => (request.messages.at(-1).content === 'down' ? 'timeout' : limited(request, place));
  const { ends, heard } = await converse(['1', '2', 'down', 'down', '3', '4'], { model }, { peerMicros: SECOND });
  expect(ends.slice(-2).map(({ warning }) => warning?.code)).toEqual([undefined, undefined]);
  expect(heard.filter((_, at) => at % 2 === 0)).toEqual(['1', '2', '3', '4']);
});

const CUT = [200, { type: 'cut', text: '', reason: 'length' }];

test('a conversation that leaves no room for an answer is shortened too', async () => {
  const { ends } = await converse(['1', '2', '3', '4', '5'], { model: ({ messages }) => (messages.length > 6 ? CUT : says('ok')) });
  expect(ends.map(({ status }) => status)).toEqual(Array(5).fill('done'));
});

test('a model that never gets to its answer is tried only twice', async () => {
  const model = ({ messages }) => (messages.at(-1).content === 'hard' ? CUT : says('ok'));
  const { ends, requests } = await converse(['1', '2', '3', '4', 'hard'], { model });
  expect([ends[4].error.code, requests.model.length]).toEqual(['model-cut', 6]);
});

test('a result is shortened until it fits the context', async () => {
  const model = (request) => (request.messages.at(-1).content.length > 1_000 ? [413, 'too long'] : obedient(request));
  const { heard, ends } = await converse(['pay'], { model, tools: () => [200, { content: '€'.repeat(9_000) }] });
  expect(ends[0].status).toBe('done');
  expect(heard.at(-1)).toMatch(/^"€{500,} \[truncated/);
});

test('an answer that looks like a call stays an answer', async () => {
  const text = '{"use":"pay","arguments":{}}';
  expect((await converse(['1', '2'], { model: () => says(text) })).heard).toEqual(['1', text, '2']);
});

test.each([
  ['pay', [403, 'no funds'], /^error: .*no funds/],
  ['book', [403, 'no room'], /^error: .*no room/],
  ['pay', 'refused', /^error: .*refused/],
  ['pay', [200, 'OK'], /^error: the call was made.*OK/],
  ['pay', 'too-large', /^error: the call was made/],
])('the model learns that %s has ended with %j', async (tool, response, result) => {
  const { heard, ends } = await converse([tool], { tools: () => response });
  expect([ends[0].status, heard.at(-1)]).toEqual(['done', expect.stringMatching(result)]);
});

test.each([
  ['pay', [[500, '']], 'tools-status-500'],
  ['book', ['timeout', [409, 'in progress']], 'tools-status-409'],
])('the outcome of %s after %j is unknown, which the model hears with the next message', async (tool, responses, code) => {
  const { heard, ends } = await converse([tool, 'next'], { tools: inTurn(...responses) });
  expect(ends.map(({ error }) => error?.code)).toEqual([code, undefined]);
  expect(heard.slice(2)).toEqual([expect.stringContaining('may have taken effect'), expect.stringContaining('failed'), 'next']);
});

test('each call has a key with a random part of its own, which its retries share', async () => {
  const { requests } = await converse(['book', 'book'], { tools: inTurn('reset', [200, { content: 1 }]) });
  const [first, retry, second] = requests.tools.map(({ key }) => key.split('/')[4]);
  expect(retry).toBe(first);
  expect(second).not.toBe(first);
});

test.each([
  [{}, []],
  [{ tools: inTurn() }, ['pay', 'book']],
  [{ http: inTurn() }, ['http_get']],
])('with the services %o, the model is offered %j', async (services, expected) => {
  const offered = (await converse(['hi'], services)).requests.model[0].tools.map(({ name }) => name);
  expect(['pay', 'book', 'write', 'http_get'].filter((name) => offered.includes(name))).toEqual(expected);
});

test.each([
  { 'retry-after': '60' },
  { 'retry-after-ms': '60000' },
  { 'retry-after': 'Wed, 21 Oct 2026 07:29:00 GMT', date: 'Wed, 21 Oct 2026 07:28:00 GMT' },
])('an agent waits a minute after %j', async (headers) => {
  const [first, second] = (await converse(['hi'], { model: inTurn([429, '', headers], says('ok')) })).requests.model;
  expect(Math.floor((second.at - first.at) / SECOND)).toBe(60);
});

test('a wait beyond the time of a step fails one message at once', async () => {
  const { ends } = await converse(['1', '2'], { model: inTurn([429, 'quota', { 'retry-after': '3600' }], says('ok')) });
  expect(ends.map(({ error }) => error?.message)).toEqual([expect.stringMatching(/quota.*3600 s/), undefined]);
});

test('a node whose stop is shorter than its drain still hands its step over', async () => {
  const { result } = await simulateCluster({
    nodes: 2,
    micros: 400 * SECOND,
    serve(bare) {
      async function call() {
        await bare.clock.sleep(bare.node === 'n1' ? 29 * SECOND : 1_000);
        return { status: 200, headers: {}, body: utf8(JSON.stringify({ type: 'text', text: bare.node })) };
      }
      const platform = { ...bare, services: { call } };
      const agents = new AgentNode(platform, {});
      const options = { config: { placement: 'affinity' }, stopMicrosMax: 30 * SECOND };
      return new KelpieNode(platform, { ...options, actors: agents.actors, services: [agents] }).run();
    },
    async script({ platform, world }) {
      const { clock } = platform;
      let entry = 'n1';
      const agents = new AgentService(new KelpieClient(platform, { nodes: () => [entry] }), clock);
      await agents.create('a', { name: 'A' });
      await agents.send('a', 'hello', { key: 'k' });
      await clock.sleep(SECOND);
      world.stop('n1');
      entry = 'n2';
      await clock.sleep(40 * SECOND);
      const before = clock.monotonicMicros();
      const { result: end } = await agents.sendMessage('a', 'hello', { key: 'k' });
      return { ...end, hasWaited: clock.monotonicMicros() - before > SECOND };
    },
  });
  expect(result).toMatchObject({ status: 'done', answer: 'n2', hasWaited: false });
});
