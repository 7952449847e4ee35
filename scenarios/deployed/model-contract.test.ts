/** One contract for the simulated provider and for llama-server, which `.ci/model/run` starts with a context of 512 tokens. */
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { describe, expect, onTestFinished, test } from 'vitest';
import { REASONING, signatureOf } from '../../scenarios/shared/requests/provider/completions.js';
import { StrictProvider } from '../../scenarios/shared/requests/provider/strict-provider.js';
import { RealClock } from '../../src/real/clock.js';
import { randomOf } from '../../src/sim/random.js';
import { defaultPeers } from '../../src/sim/services/peers.js';
import { connect, startNode } from '../../runner/entries/kelpie.js';

const LLAMA_SERVER = process.env['KELPIE_DST_LLAMA_SERVER'];

async function serve(handle) {
  const respond = async (request, response) => {
    const { status, body } = await handle({ operation: request.url.slice(1), headers: request.headers, body: await buffer(request) });
    response.writeHead(status).end(body);
  };
  const server = createServer((request, response) => void respond(request, response)).listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  return `http://127.0.0.1:${server.address().port}`;
}

function simulatedServer() {
  const random = randomOf(1);
  const services = { call: (request) => Promise.resolve(defaultPeers().model.handle(request, random)) };
  const provider = new StrictProvider(
    { services, random, clock: new RealClock(), tracer: { emit() {} } },
    { traits: ['alternating-turns', 'short-ids', 'signed-calls', 'reasoning', 'full-schemas'], contextTokens: 512, overflow: 'llama.cpp' },
  );
  return serve((request) => provider.call({ ...request, service: 'model' }));
}

/** Returns the function that sends a message to a new agent. */
async function agentOf(baseUrl, { tokensMax = 200, services = {}, ...spec } = {}) {
  const directory = mkdtempSync(join(tmpdir(), 'model-contract-'));
  const node = await startNode({
    node: 'n1',
    listen: { host: '127.0.0.1', port: 0 },
    dataDirectory: join(directory, 'n1'),
    database: { kind: 'embedded', directory: join(directory, 'store') },
    actors: [],
    services: { model: { kind: 'openai', baseUrl, model: 'small', options: { max_completion_tokens: tokensMax } }, ...services },
    log: { level: 'silent' },
  });
  const client = await connect({ nodes: { n1: node.address } });
  onTestFinished(async () => {
    await client.close();
    await node.stop();
    rmSync(directory, { recursive: true });
  });
  await client.agents.create('ada', { name: 'Ada', system: 'Answer in one word.', ...spec });
  return async (text) => (await client.agents.sendMessage('ada', text)).result;
}

const question = (notes) => `${'The note says that the sky is blue. '.repeat(notes)}What colour is the sky?`;
const askWeather = (city) => `use weather {"city":"${city}"}`;

/** A model of this size calls a tool only after an example in its own template. */
const EXAMPLE = [
  'Use your tools.',
  `user\n${askWeather('Rome')}`,
  'assistant\n<tool_call>\n{"name": "weather", "arguments": {"city": "Rome"}}\n</tool_call>',
  'tool\n"sunny"',
  'assistant\nIt is sunny.',
].join('<|im_end|>\n<|im_start|>');

function contract(start) {
  test('an agent answers long after its conversation has outgrown the context', async () => {
    const say = await agentOf(await start());
    for (let sent = 0; sent < 6; sent++)
      expect(await say(question(14))).toMatchObject({ status: 'done', answer: expect.stringMatching(/blue/i) });
  });

  test("a message that cannot fit fails with the server's reason, and the next one is answered", async () => {
    const say = await agentOf(await start());
    const { error } = await say(question(100));
    expect(error).toEqual({ code: 'model-status-400', message: expect.stringContaining('exceed_context_size_error') });
    expect(await say(question(1))).toMatchObject({ status: 'done' });
  });

  test('a cut answer fails its message, and is kept', async () => {
    const say = await agentOf(await start(), { tokensMax: 2, system: '' });
    const end = await say('Describe the sky.');
    expect(end).toMatchObject({ status: 'failed', answer: expect.stringMatching(/\w/), error: { code: 'model-cut' } });
  });

  test('the model calls a tool, and answers with its result', async () => {
    const calls = [];
    const baseUrl = await serve(({ body }) => {
      calls.push(JSON.parse(body));
      return { status: 200, body: '{"content":"rainy"}' };
    });
    const parameters = { type: 'object', properties: { city: { type: 'string' } }, required: ['city'] };
    const say = await agentOf(await start(), {
      system: EXAMPLE,
      tools: [{ name: 'weather', parameters }],
      services: { tools: { baseUrl } },
    });
    expect(await say(askWeather('Bern'))).toMatchObject({ status: 'done', answer: expect.stringContaining('rain'), iterations: 2 });
    expect(calls).toEqual([{ name: 'weather', arguments: { city: 'Bern' } }]);
  });

  test.each([
    ['{}', true],
    ['{"city":', false],
  ])('the server accepts an earlier call with the arguments %s: %s', async (args, isAccepted) => {
    const id = 'a1b2c3d4e';
    const call = { id, type: 'function', function: { name: 'weather', arguments: args }, extra_content: signatureOf(id) };
    const messages = [
      { role: 'user', content: 'Hi' },
      { role: 'assistant', tool_calls: [call], reasoning_content: REASONING },
      { role: 'tool', tool_call_id: id, content: 'sunny' },
    ];
    const body = JSON.stringify({ model: 'small', messages, max_completion_tokens: 1 });
    const response = await fetch(`${await start()}/chat/completions`, { method: 'POST', body });
    expect(response.ok, await response.text()).toBe(isAccepted);
  });
}

describe('the simulated provider', { tags: 'slow' }, () => contract(simulatedServer));
describe.skipIf(LLAMA_SERVER === undefined)('the server at KELPIE_DST_LLAMA_SERVER', { tags: 'full' }, () => contract(() => LLAMA_SERVER));
