/** Agents, and their blocks of core memory. */
import { createHash, randomUUID } from 'node:crypto';
import type { FastifyInstance, FastifyRequest } from 'fastify';
import type { AgentCallOptions, AgentResult } from '../../agents/agent-service.js';
import type { AgentChanges, AgentSpec } from '../../agents/agent-state.js';
import { KelpieError } from '../../values/errors.js';
import type { FrontAccess } from './front-access.js';
import { fieldsOf, keyOf, numberIn, preferencesOf } from './request-options.js';

interface OneAgent {
  readonly Params: { readonly agent: string };
}
interface OneBlock {
  readonly Params: { readonly agent: string; readonly label: string };
}

const PROFILE = ['name', 'system', 'tools', 'agents', 'blocks'];
const READ_ONLY = ['incarnation', 'version', 'pending'];

export function agentRoutes(app: FastifyInstance, front: FrontAccess): void {
  const optionsOf = (request: FastifyRequest): AgentCallOptions => ({
    ...keyOf(request),
    deadlineMicros: preferencesOf(request, front.settings.requestMicrosMax).waitMicros,
  });
  const agents = () => front.serving().agents;

  app.post('/v1/agents', async (request, reply) => {
    const { id, ...spec } = fieldsOf(request.body, 'an agent', ['id', ...PROFILE], READ_ONLY);
    const options = optionsOf(request);
    if (id !== undefined && typeof id !== 'string') throw new KelpieError('invalid-argument', 'id must be a string');
    const agent = id ?? newId(options.key);
    // The agent checks its fields.
    const created = valueOf(await agents().create(agent, spec as unknown as AgentSpec, options));
    return reply.code(201).header('location', `/v1/agents/${agent}`).send(created);
  });

  app.get<{ Querystring: { readonly after?: string; readonly limit?: string } }>('/v1/agents', async (request) => {
    const { after = null, limit } = request.query;
    const page = { after, limit: numberIn(limit, 'limit') ?? 100 };
    return valueOf(await agents().list(page, optionsOf(request)));
  });

  app.get<OneAgent>('/v1/agents/:agent', async (request) => valueOf(await agents().get(request.params.agent, optionsOf(request))));

  app.patch<OneAgent>('/v1/agents/:agent', async (request) => {
    const { agent } = request.params;
    const { id, ...changes } = fieldsOf(request.body, 'a change of an agent', ['id', ...PROFILE], READ_ONLY);
    checkSame('id', id, agent);
    return valueOf(await agents().update(agent, changes as AgentChanges, optionsOf(request)));
  });

  app.delete<OneAgent>('/v1/agents/:agent', async (request) => valueOf(await agents().delete(request.params.agent, optionsOf(request))));

  app.get<OneAgent>('/v1/agents/:agent/blocks', async (request) => {
    const { blocks } = valueOf(await agents().get(request.params.agent, optionsOf(request)));
    return { blocks };
  });

  app.get<OneBlock>('/v1/agents/:agent/blocks/:label', async (request) => {
    const { agent, label } = request.params;
    const { blocks } = valueOf(await agents().get(agent, optionsOf(request)));
    const found = blocks.find((block) => block.label === label);
    if (found === undefined) throw new KelpieError('not-found', `agent ${agent} has no block ${label}`);
    return found;
  });

  app.put<OneBlock>('/v1/agents/:agent/blocks/:label', async (request) => {
    const { agent, label } = request.params;
    const { label: named, text } = fieldsOf(request.body, 'a block', ['label', 'text']);
    checkSame('label', named, label);
    if (typeof text !== 'string') throw new KelpieError('invalid-argument', 'text must be a string; DELETE removes a block');
    return valueOf(await agents().update(agent, { blocks: [{ label, text }] }, optionsOf(request)));
  });

  app.delete<OneBlock>('/v1/agents/:agent/blocks/:label', async (request) => {
    const { agent, label } = request.params;
    return valueOf(await agents().update(agent, { blocks: [{ label, text: null }] }, optionsOf(request)));
  });
}

/** A body may repeat the name in the path. Another name would be a rename that does not happen. Errors: `invalid-argument`. */
function checkSame(field: string, given: unknown, inPath: string): void {
  if (given === undefined || given === inPath) return;
  throw new KelpieError('invalid-argument', `${field} cannot be changed; leave it out, or send ${JSON.stringify(inPath)} as in the path`);
}

/** A repetition under the same key must reach the same agent. */
const newId = (key: string | undefined): string =>
  `agent-${key === undefined ? randomUUID() : createHash('sha256').update(key).digest('hex').slice(0, 32)}`;

export function valueOf<T>(result: AgentResult<T>): T {
  if (result.kind === 'ok') return result.result;
  throw result.error;
}
