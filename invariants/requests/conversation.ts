/**
 * How an agent works on its messages. A step may get several responses, from retries or on several nodes, and any one of them may count. So
 * an agent has several futures, until something that it shows rules the others out.
 */
import type { TraceValue } from '../../src/core/ports.js';
import type { Agent, ToolRequest, Turn, Work } from './agent-model.js';
import type { PeerRequest, PeerResponse } from './request-events.js';
import { type Fields, isFields } from './request.js';
import { AN_ERROR, BUILT_IN, useOf } from './tools-model.js';

const ITERATIONS_MAX = 5;
const TURNS_SHOWN_MAX = 32;
const TEXT_BYTES_MAX = 16_384;
const SHOWN_OF_TOOLS: readonly string[] = ['name', 'description', 'parameters'];

type Working = Agent & { readonly work: Work };

const isWorking = (agent: Agent): agent is Working => agent.work !== undefined;
const isTooLong = (text: string): boolean => new TextEncoder().encode(text).length > TEXT_BYTES_MAX;

/** A turn as it is compared. */
export const plainTurn = <Said extends Fields>(turn: Said): Said =>
  turn['role'] === 'tool' && typeof turn['content'] === 'string' && turn['content'].startsWith('error: ')
    ? { ...turn, content: AN_ERROR }
    : turn;

const saying = <Some extends Agent>(agent: Some, role: Turn['role'], content: string): Some => ({
  ...agent,
  turns: [...agent.turns, plainTurn({ role, content })],
});

export const stepOf = ({ id, incarnation, work }: Agent): string | undefined => work && `${id}/${incarnation}/${work.message}/${work.step}`;

/** Begins the oldest open message, unless the agent is at work. */
export function started(agent: Agent): Agent {
  const at = agent.messages.findIndex(({ end }) => end === undefined);
  const text = agent.messages[at]?.text;
  if (isWorking(agent) || text === undefined) return agent;
  return { ...saying(agent, 'user', text), work: { message: at + 1, step: 1, iteration: 1, firstTurn: agent.turns.length + 1 } };
}

function ended(agent: Working, answer: string | null, error: string | null): Agent {
  const { message, iteration: iterations, firstTurn } = agent.work;
  const end = { answer, error, iterations, turns: [firstTurn, agent.turns.length] as const };
  return started({ ...agent, work: undefined, messages: agent.messages.map((one, at) => (at + 1 === message ? { ...one, end } : one)) });
}

const afterResult = ({ work, ...agent }: Working, content: string, steps: number): Agent => ({
  ...saying(agent, 'tool', content),
  work: { ...work, step: work.step + steps, iteration: work.iteration + 1, tool: undefined },
});

function afterModel(agent: Working, { type, text, name, arguments: given }: Fields): Agent {
  if (type === 'text' && typeof text === 'string') {
    return isTooLong(text) ? ended(agent, null, 'model-too-large') : ended(saying(agent, 'assistant', text), text, null);
  }
  if (type !== 'tool-call' || typeof name !== 'string') return ended(agent, null, 'model-malformed');
  const args = given ?? {};
  if (isTooLong(JSON.stringify(args))) return ended(agent, null, 'model-too-large');
  if (agent.work.iteration >= ITERATIONS_MAX) return ended(agent, null, 'iterations');
  const calling = saying(agent, 'assistant', JSON.stringify({ use: name, arguments: args }));
  const use = useOf(agent, name, args);
  if ('request' in use) return { ...calling, work: { ...agent.work, step: agent.work.step + 1, tool: use.request } };
  return afterResult({ ...calling, ...use.changes, work: agent.work }, use.result, use.waits === true ? 2 : 1);
}

function afterTool(agent: Working, { service }: ToolRequest, body: Fields): Agent {
  const value = service === 'tools' ? body['content'] : body;
  if (value === undefined) return ended(agent, null, `${service}-malformed`);
  const content = `${body['isError'] === true ? 'error: ' : ''}${JSON.stringify(value)}`;
  return isTooLong(content) ? ended(agent, null, `${service}-too-large`) : afterResult(agent, content, 1);
}

function after(agent: Working, { outcome, body }: PeerResponse): Agent {
  const { tool } = agent.work;
  const service = tool?.service ?? 'model';
  const isAnswer = outcome.startsWith('status-2') || (service === 'http' && outcome === 'status-404');
  if (!isAnswer) return ended(agent, null, `${service}-${outcome}`);
  if (!isFields(body)) return ended(agent, null, `${service}-malformed`);
  return tool === undefined ? afterModel(agent, body) : afterTool(agent, tool, body);
}

/** The agent as it is, and as it may have become with these responses to its steps. */
export function futuresOf(agent: Agent, responsesTo: (step: string) => readonly PeerResponse[]): Agent[] {
  if (!isWorking(agent)) return [agent];
  const next = responsesTo(stepOf(agent) ?? '').map((response) => after(agent, response));
  if (agent.work.tool?.isRepeatable === false) next.push(ended(agent, null, 'tools-interrupted'));
  return [agent, ...next.flatMap((one) => futuresOf(one, responsesTo))];
}

/** The request of the step at which the agent waits. */
export function requestOf({ work, system, blocks, turns, tools }: Agent): Omit<PeerRequest, 'step'> {
  if (work?.tool !== undefined) return { service: work.tool.service, operation: work.tool.operation, body: work.tool.body };
  const core = blocks.map(({ label, text }) => `${label}: ${text}`).join('\n');
  const own = tools.map((tool): TraceValue => Object.fromEntries(Object.entries(tool).filter(([field]) => SHOWN_OF_TOOLS.includes(field))));
  const messages = [{ role: 'system', content: core === '' ? system : `${system}\n\n${core}` }, ...turns.slice(-TURNS_SHOWN_MAX)];
  return { service: 'model', operation: 'chat', body: { messages, tools: [...own, ...Object.keys(BUILT_IN)] } };
}

/** Leaves out of a request to the model what `requestOf` does not predict: the words of errors and of built-in tools. */
export function plainRequest(body: TraceValue): TraceValue {
  if (!isFields(body) || !Array.isArray(body['messages']) || !Array.isArray(body['tools'])) return body;
  const nameOf = (tool: TraceValue): TraceValue =>
    isFields(tool) && typeof tool['name'] === 'string' && Object.hasOwn(BUILT_IN, tool['name']) ? tool['name'] : tool;
  const messages = (body['messages'] as readonly TraceValue[]).map((turn) => (isFields(turn) ? plainTurn(turn) : turn));
  return { ...body, messages, tools: (body['tools'] as readonly TraceValue[]).map(nameOf) };
}
