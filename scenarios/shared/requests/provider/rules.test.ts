import { expect, test } from 'vitest';
import { REASONING, signatureOf } from './completions.js';
import { unmetDemand } from './rules.js';
import { TRAITS } from './traits.js';

function conversation(id = 'a1b2c3d4e') {
  const call = { id, type: 'function', function: { name: 'pay', arguments: '{}' }, extra_content: signatureOf(id) };
  const tool = { name: 'pay', parameters: { type: 'object', properties: {} } };
  const messages = [
    { role: 'user', content: 'Pay' },
    { role: 'assistant', tool_calls: [call], reasoning_content: REASONING },
    { role: 'tool', tool_call_id: id, content: 'paid' },
    { role: 'assistant', content: 'Paid' },
    { role: 'user', content: 'Thanks' },
  ];
  return { messages, tools: [{ type: 'function', function: tool }], call, tool };
}

test.each([
  ['one result', ({ messages }) => messages.splice(2, 1)],
  ['one result', ({ messages }) => messages.splice(1, 1)],
  ['has content', ({ messages }) => delete messages[3].content],
  ['name of a tool', ({ tool }) => Object.assign(tool, { name: 'bank.pay' })],
  ['are JSON', ({ call }) => Object.assign(call.function, { arguments: '{' })],
  ['alternate', ({ messages }) => messages.splice(3, 1)],
  ['nine letters', (request) => Object.assign(request, conversation('call_1'))],
  ['signature', ({ call }) => delete call.extra_content],
  ['reasoning', ({ messages }) => delete messages[1].reasoning_content],
  ['properties', ({ tool }) => delete tool.parameters.properties],
])('the provider demands: %s', (demand, spoil) => {
  const request = conversation();
  expect(unmetDemand(request, TRAITS)).toBeUndefined();
  spoil(request);
  expect(unmetDemand(request, TRAITS)).toContain(demand);
});
