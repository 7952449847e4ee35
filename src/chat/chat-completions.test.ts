import { createServer, type IncomingHttpHeaders } from 'node:http';
import type { AddressInfo } from 'node:net';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { ServiceResponse } from '../core/ports.js';
import { ChatCompletions } from './chat-completions.js';
import { RealClock } from '../real/clock.js';
import { HttpServices } from '../real/http-services.js';

interface Asked {
  readonly path: string;
  readonly headers: IncomingHttpHeaders;
  readonly body: Record<string, unknown>;
}

/** A stand-in for a provider: it keeps the requests and gives the next answer. */
const asked: Asked[] = [];
const answers: { readonly status: number; readonly body: unknown }[] = [];
const server = createServer((request, response) => {
  const parts: Buffer[] = [];
  request.on('data', (part: Buffer) => parts.push(part));
  request.on('end', () => {
    const body = JSON.parse(Buffer.concat(parts).toString()) as Record<string, unknown>;
    asked.push({ path: request.url ?? '', headers: request.headers, body });
    const { status, body: answer } = answers.shift() ?? { status: 500, body: {} };
    response.writeHead(status, { 'content-type': 'application/json', 'retry-after': '7' }).end(JSON.stringify(answer));
  });
});

let services: ChatCompletions;
beforeAll(async () => {
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const baseUrl = `http://127.0.0.1:${(server.address() as AddressInfo).port}/v1`;
  const http = new HttpServices({
    services: new Map([['model', { baseUrl, headers: { authorization: 'Bearer k' } }]]),
    clock: new RealClock(),
  });
  services = new ChatCompletions(http, { model: 'm-1', options: { temperature: 0.5 } });
});
afterAll(() => new Promise((resolve) => server.close(resolve)));

async function chat(
  request: object,
  answer: unknown,
  status = 200,
): Promise<{ readonly response: ServiceResponse; readonly body: unknown }> {
  answers.push({ status, body: answer });
  const body = new TextEncoder().encode(JSON.stringify(request));
  const headers = { 'idempotency-key': 'a/1', 'content-type': 'application/json' };
  const response = await services.call({
    service: 'model',
    operation: 'chat',
    body,
    headers,
    timeoutMicros: 5_000_000,
    responseBytesMax: 100_000,
  });
  return { response, body: JSON.parse(new TextDecoder().decode(response.body)) };
}

const says = (message: object): object => ({
  id: 'x',
  choices: [{ index: 0, finish_reason: 'stop', message: { role: 'assistant', ...message } }],
});
const schema = { type: 'object', properties: { city: { type: 'string' } }, required: ['city'] };

test('a conversation with tools becomes a request of the chat completions API', async () => {
  const messages = [
    // The turn with its call is older than what the agent keeps.
    { role: 'tool', content: 'orphan' },
    { role: 'system', content: 'You help.' },
    { role: 'user', content: 'Is it raining?' },
    { role: 'assistant', content: '{"use":"weather","arguments":{"city":"Bern"}}' },
    { role: 'tool', content: '"yes"' },
    { role: 'assistant', content: '{"use":"this is only text"}' },
  ];
  const tools = [{ name: 'weather', description: 'Says how the weather is.', parameters: schema }];
  const { body } = await chat({ messages, tools }, says({ content: 'Yes.' }));
  expect(body).toEqual({ type: 'text', text: 'Yes.' });
  const { path, headers, body: sent } = asked[0] ?? expect.fail('nothing was asked');
  expect(path).toBe('/v1/chat/completions');
  expect(headers).toMatchObject({ authorization: 'Bearer k', 'idempotency-key': 'a/1', 'content-type': 'application/json' });
  const call = { id: 'c3n0xxxxx', type: 'function', function: { name: 'weather', arguments: '{"city":"Bern"}' } };
  expect(sent).toEqual({
    model: 'm-1',
    temperature: 0.5,
    parallel_tool_calls: false,
    tools: [{ type: 'function', function: tools[0] }],
    messages: [
      { role: 'system', content: 'You help.' },
      { role: 'user', content: 'Is it raining?' },
      { role: 'assistant', content: null, tool_calls: [call] },
      { role: 'tool', tool_call_id: 'c3n0xxxxx', content: '"yes"' },
      { role: 'assistant', content: '{"use":"this is only text"}' },
    ],
  });
});

const ask = { messages: [{ role: 'user', content: 'hello' }], tools: [] };
const calls = (text: string): object =>
  says({ content: null, tool_calls: [{ id: 'c', type: 'function', function: { name: 'weather', arguments: text } }] });

test.each([
  ['the call of a tool', calls('{"city":"Bern"}'), { type: 'tool-call', name: 'weather', arguments: { city: 'Bern' } }],
  ['arguments that are no JSON', calls('{"city":'), { type: 'tool-call', name: 'weather', arguments: '{"city":' }],
  ['empty arguments', calls(''), { type: 'tool-call', name: 'weather', arguments: {} }],
  ['long reasoning', says({ content: 'Yes.', reasoning_content: 'x'.repeat(200_000) }), { type: 'text', text: 'Yes.' }],
  ['a refusal', says({ content: null, refusal: 'I may not.' }), { type: 'text', text: 'I may not.' }],
  ['parts', says({ content: [{ type: 'thinking' }, { type: 'text', text: 'Yes.' }] }), { type: 'text', text: 'Yes.' }],
  ['only space', says({ content: '\n' }), { type: 'empty' }],
  ['no tokens left', { choices: [{ finish_reason: 'length', message: { content: 'Ye' } }] }, { type: 'cut', text: 'Ye' }],
  ['a cut call', { choices: [{ ...calls('{}').choices[0], finish_reason: 'length' }] }, { type: 'cut', text: '' }],
  ['a filter', { choices: [{ finish_reason: 'content_filter' }] }, { type: 'cut', reason: 'finish_reason content_filter' }],
  ['an unknown reason', { choices: [{ finish_reason: 'repetition', message: { content: 'is is' } }] }, { type: 'cut', text: 'is is' }],
  ['the reason of a gateway', { choices: [{ finish_reason: 'STOP', message: { content: 'Yes.' } }] }, { type: 'text', text: 'Yes.' }],
  ['no reason', { choices: [{ finish_reason: null, message: { content: 'Yes.' } }] }, { type: 'text', text: 'Yes.' }],
  ['no choice at all', { choices: [] }, { type: 'malformed' }],
])('an answer with %s', async (_, answer, expected) => {
  expect((await chat(ask, answer)).body).toMatchObject(expected);
});

test('errors and rate limits reach the agent as they are', async () => {
  const error = { error: { message: 'Rate limit reached', type: 'requests', code: 'rate_limit_exceeded' } };
  const { response, body } = await chat(ask, error, 429);
  expect([response.status, response.headers['retry-after'], body]).toEqual([429, '7', error]);
});

test('an error under status 200 gets its own status', async () => {
  expect((await chat(ask, { error: { code: 429, message: 'busy' } })).response.status).toBe(429);
});

test('a message goes back whole to its own model, with a result for each call', async () => {
  const call = (id) => ({ id, type: 'function', function: { name: 'weather', arguments: '{ }' }, extra_content: { signature: id } });
  const message = { role: 'assistant', content: 'Wait.', reasoning_content: 'Hm.', tool_calls: [call('a'), call('b')] };
  const { body } = await chat(ask, says({ ...message, refusal: null, annotations: [] }));
  const sentWith = async (providerMessage) => {
    const turn = { role: 'assistant', content: '{"use":"weather","arguments":{}}', providerMessage };
    await chat({ messages: [turn, { role: 'tool', content: 'rain' }], tools: [] }, says({}));
    return asked.at(-1).body.messages;
  };
  expect(await sentWith(body.providerMessage)).toEqual([
    message,
    { role: 'tool', tool_call_id: 'a', content: 'rain' },
    { role: 'tool', tool_call_id: 'b', content: expect.stringContaining('not run') },
  ]);
  expect(await sentWith(body.providerMessage.replace('m-1', 'other'))).toEqual(await sentWith(undefined));
});

test('a tool gets a name and a schema that providers accept, and its calls have its own name', async () => {
  const tools = [{ name: 'notes.add', parameters: { type: 'object', properties: { tags: { type: 'array' }, more: { type: 'object' } } } }];
  await chat({ ...ask, tools }, says({}));
  const { name, parameters } = asked.at(-1).body.tools[0].function;
  expect(name).toMatch(/^notes_add\w+$/);
  expect(parameters.properties).toEqual({
    tags: { type: 'array', items: {} },
    more: { type: 'object', properties: {}, additionalProperties: true },
  });
  expect((await chat({ ...ask, tools }, says({ tool_calls: [{ function: { name } }] }))).body.name).toBe('notes.add');
});

test('a model that rejects parallel_tool_calls gets this and later requests without it', async () => {
  const sent = [];
  const call = ({ body }) => {
    const hasField = 'parallel_tool_calls' in JSON.parse(Buffer.from(body).toString());
    sent.push(hasField);
    const answer = hasField ? { error: { param: 'parallel_tool_calls' } } : { choices: [{ message: { content: 'Hello' } }] };
    return Promise.resolve({ status: hasField ? 400 : 200, headers: {}, body: Buffer.from(JSON.stringify(answer)) });
  };
  const adapter = new ChatCompletions({ call }, { model: 'm', options: {} });
  const request = { service: 'model', body: Buffer.from(JSON.stringify({ messages: [], tools: [{ name: 'pay' }] })) };
  expect([(await adapter.call(request)).status, (await adapter.call(request)).status]).toEqual([200, 200]);
  expect(sent).toEqual([true, false, false]);
});

test.each([
  ['rejects its own fields gets the whole conversation without them', (message) => ('reasoning' in message ? 400 : 200), 200],
  ['rejects both forms has its first error passed on', (message) => ('reasoning' in message ? 400 : 422), 400],
  ['fails at the second form has that failure passed on', (message) => ('reasoning' in message ? 400 : 503), 503],
  ['rejects them with another status gets the same', (message) => ('reasoning' in message ? 500 : 200), 200],
  ['rejects them in the body of a status 200 gets the same', (message) => ('reasoning' in message ? 'in the body' : 200), 200],
  ['responds gets one request', () => 200, 200, 1],
  ['asks to wait gets one request', () => 429, 429, 1, { 'retry-after': '1' }],
  ['asks to wait for milliseconds gets one request', () => 429, 429, 1, { 'retry-after-ms': '1' }],
])('a provider that %s', async (_, statusOf, status, requests = 2, headers = {}) => {
  const sent = [];
  const call = ({ body }) => {
    const { messages } = JSON.parse(Buffer.from(body).toString());
    sent.push(messages);
    const given = statusOf(messages[1]);
    const [code, text] = given === 'in the body' ? [200, '{"error":{}}'] : [given, '{}'];
    return Promise.resolve({ status: code, headers, body: Buffer.from(text) });
  };
  const [question, said] = [
    { role: 'user', content: 'Hi' },
    { role: 'assistant', content: 'Hello' },
  ];
  const providerMessage = JSON.stringify({ model: 'm', message: { ...said, reasoning: 'A greeting' } });
  const body = Buffer.from(JSON.stringify({ messages: [question, { ...said, providerMessage }, question], tools: [] }));
  expect((await new ChatCompletions({ call }, { model: 'm', options: {} }).call({ service: 'model', body })).status).toBe(status);
  expect(sent.slice(1)).toEqual(requests === 1 ? [] : [[question, said, question]]);
});
