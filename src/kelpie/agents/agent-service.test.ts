import { expect, test, vi } from 'vitest';
import { AgentService } from './agent-service.js';

test('an unknown option is refused before the call', async () => {
  const invoke = vi.fn<() => Promise<{ kind: 'ok'; result: null }>>().mockResolvedValue({ kind: 'ok', result: null });
  const agents = new AgentService({ invoke }, undefined as never);
  const refusal = (name: string) => ({ kind: 'error', error: { code: 'invalid-argument', message: expect.stringContaining(`'${name}'`) } });
  expect(await agents.send('a', 'hello', { requestId: 'r1' } as never)).toMatchObject(refusal('requestId'));
  expect(await agents.list({ limt: 1 } as never)).toMatchObject(refusal('limt'));
  expect(invoke).not.toHaveBeenCalled();
  expect(await agents.send('a', 'hello', { key: 'r1', deadlineMicros: 1 })).toMatchObject({ kind: 'ok' });
});
