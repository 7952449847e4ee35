import { expect, test, vi } from 'vitest';
import { KelpieError } from '../errors.js';
import { type AgentPage, AgentService, type AgentView } from './agent-service.js';

test('an unknown option is refused before the call', async () => {
  const invoke = vi.fn<() => Promise<{ kind: 'ok'; result: null }>>().mockResolvedValue({ kind: 'ok', result: null });
  const agents = new AgentService({ invoke }, undefined as never);
  const refusal = (name: string) => ({ kind: 'error', error: { code: 'invalid-argument', message: expect.stringContaining(`'${name}'`) } });
  expect(await agents.send('a', 'hello', { requestId: 'r1' } as never)).toMatchObject(refusal('requestId'));
  expect(await agents.list({ limt: 1 } as never)).toMatchObject(refusal('limt'));
  expect(invoke).not.toHaveBeenCalled();
  expect(await agents.send('a', 'hello', { key: 'r1', deadlineMicros: 1 })).toMatchObject({ kind: 'ok' });
});

function agentsWithoutCluster(): AgentService {
  return new AgentService({ invoke: () => Promise.resolve({ kind: 'ok', result: null }) }, undefined as never);
}

test.each<[string, (agents: AgentService) => Promise<unknown>]>([
  ["'sytem'; did you mean 'system'?", (agents) => agents.update('a', { sytem: 'Be kind.' } as never)],
  ['actor id must be one or more of', (agents) => agents.create('my agent', { name: 'A' })],
  ['the result of agents.send', (agents) => agents.message('a', undefined as never)],
  ['not as null', (agents) => agents.message('a', { incarnation: 'i', message: 1 }, null as never)],
  ['not as a string', (agents) => agents.update('a', 'Be kind.' as never)],
  ["has no option 'model'", (agents) => agents.create('a', { name: 'A', model: 'large' } as never)],
  ["tools[0] has no option 'schema'", (agents) => agents.create('a', { name: 'A', tools: [{ name: 't', schema: {} } as never] })],
  ["blocks[0] has no option 'limit'", (agents) => agents.update('a', { blocks: [{ label: 'l', text: '', limit: 1 } as never] })],
])('input that would have no effect is refused: %s', async (message, call) => {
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
