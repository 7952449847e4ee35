import { expect, test } from 'vitest';
import { KelpieError } from '../values/errors.js';
import { type AgentPage, AgentService, type AgentView } from './agent-service.js';

function agentsWithoutCluster(): AgentService {
  return new AgentService({ invoke: () => Promise.resolve({ kind: 'ok', result: null }) }, undefined as never);
}

test.each<[string, (agents: AgentService) => Promise<unknown>]>([
  ["'sytem'; did you mean 'system'?", (agents) => agents.update('a', { sytem: 'Be kind.' } as never)],
  ["'requestId'", (agents) => agents.send('a', 'hello', { requestId: 'r1' } as never)],
  ["'limt'", (agents) => agents.list({ limt: 1 } as never)],
  ['not as a string', (agents) => agents.update('a', 'Be kind.' as never)],
  ["has no option 'model'", (agents) => agents.create('a', { name: 'A', model: 'large' } as never)],
  ["a tool of an agent has no option 'schema'", (agents) => agents.create('a', { name: 'A', tools: [{ name: 't', schema: {} } as never] })],
  ["a block of an agent has no option 'limit'", (agents) => agents.update('a', { blocks: [{ label: 'l', text: '', limit: 1 } as never] })],
  ['actor id must be one or more of', (agents) => agents.create('my agent', { name: 'A' })],
  ['the result of agents.send', (agents) => agents.message('a', undefined as never)],
  ['not as null', (agents) => agents.message('a', { incarnation: 'i', message: 1 }, null as never)],
])('wrong input is refused: %s', async (message, call) => {
  expect(await call(agentsWithoutCluster())).toMatchObject({
    error: { code: 'invalid-argument', message: expect.stringContaining(message) },
  });
});

test('a call that can never be sent is a result too', async () => {
  const error = new KelpieError('too-large', 'the payload is too large');
  const agents = new AgentService({ invoke: () => Promise.reject(error) }, undefined as never);
  for (const result of [await agents.send('a', 'hello'), await agents.list()]) expect(result).toEqual({ kind: 'error', error });
});

test('results of get and list can be passed back', async () => {
  const agents = agentsWithoutCluster();
  const tools = [{ name: 't', repeatable: true, description: 'd', parameters: { type: 'object' }, program: 'p' }];
  const view: AgentView = {
    id: 'a',
    incarnation: 'i',
    version: 1,
    name: 'A',
    system: '',
    tools,
    blocks: [{ label: 'l', text: '' }],
    pending: 0,
  };
  const page: AgentPage = { agents: ['a'], after: 'a' };
  const results = [await agents.update('a', view), await agents.create('copy', view), await agents.list(page, { key: 'k' } as never)];
  expect(results.map(({ kind }) => kind)).toEqual(['ok', 'ok', 'ok']);
});
