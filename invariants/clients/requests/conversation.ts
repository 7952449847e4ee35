/**
 * How an agent works on its messages. A step may get several responses, from retries or on several nodes, and any one of them may count. So
 * an agent has several futures, until something that it shows rules the others out.
 */
import type { TraceValue } from '../../../src/core/ports.js';
import { AGENT_ITERATIONS_MAX, AGENT_TEXT_BYTES_MAX } from '../../../src/kelpie/tuning.js';
import type { Agent, Message, ToolRequest, Turn, Work } from './agent-model.js';
import type { PeerRequest, PeerResponse } from './request-events.js';
import { type Fields, isFields } from './request.js';
import { isShortenedKey, KEPT_CHARACTERS } from './shortening.js';
import { AN_ERROR, BUILT_IN, useOf } from './tools-model.js';

const LONG_RESULT_CHARACTERS = 10_000;
const NO_ANSWER: Turn = { role: 'assistant', content: '(This message failed before I could answer.)' };
const SHOWN_OF_TOOLS: readonly string[] = ['name', 'description', 'parameters'];

/** The outcome of a request that has failed on its way, where the model cannot see how. */
export const UNSEEN_FAILURE = 'unreachable';

type Working = Agent & { readonly work: Work };

const isWorking = (agent: Agent): agent is Working => agent.work !== undefined;
const isTooLong = (text: string): boolean => new TextEncoder().encode(text).length > AGENT_TEXT_BYTES_MAX;

/** A turn as it is compared. */
export function plainTurn<Said extends Fields>(turn: Said): Said {
  const { role, content } = turn;
  if (role !== 'tool' || typeof content !== 'string') return turn;
  if (content.startsWith('error: ')) return { ...turn, content: AN_ERROR };
  return content.length > LONG_RESULT_CHARACTERS ? { ...turn, content: `${content.slice(0, KEPT_CHARACTERS)}... (long)` } : turn;
}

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
  const { message, iteration: iterations, firstTurn, isShortened = false } = agent.work;
  const end = { answer, error, iterations, isShortened, turns: [firstTurn, agent.turns.length] as const };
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
  if (type === 'cut' && typeof text === 'string') {
    return text === '' ? ended(agent, null, 'model-cut') : ended(saying(agent, 'assistant', text), text, 'model-cut');
  }
  if (type === 'empty') return ended(agent, null, 'model-empty');
  if (type !== 'tool-call' || typeof name !== 'string') return ended(agent, null, 'model-malformed');
  const args = given ?? {};
  if (isTooLong(JSON.stringify(args))) return ended(agent, null, 'model-too-large');
  if (agent.work.iteration >= AGENT_ITERATIONS_MAX) return ended(agent, null, 'iterations');
  const calling = saying(agent, 'assistant', JSON.stringify({ use: name, arguments: args }));
  const use = useOf(agent, name, args);
  if ('request' in use) return { ...calling, work: { ...agent.work, step: agent.work.step + 1, tool: use.request } };
  return afterResult({ ...calling, ...use.changes, work: agent.work }, use.result, use.waits === true ? 2 : 1);
}

export const isAnswer = ({ type, text }: Fields): boolean => type === 'text' || type === 'tool-call' || (type === 'cut' && text !== '');

function afterChat(agent: Working, { step, outcome, body }: PeerResponse): Agent {
  if (!outcome.startsWith('status-2')) return ended(agent, null, `model-${outcome}`);
  if (!isFields(body)) return ended(agent, null, 'model-malformed');
  return afterModel(isShortenedKey(step) && isAnswer(body) ? { ...agent, work: { ...agent.work, isShortened: true } } : agent, body);
}

function resultOf(service: ToolRequest['service'], body: TraceValue): string {
  if (!isFields(body) || body['isError'] === true) return AN_ERROR;
  const value = service === 'tools' ? body['content'] : body;
  return value === undefined ? AN_ERROR : JSON.stringify(value);
}

/** The model learns of every outcome that is known. */
function afterTool(agent: Working, { service, operation, isRepeatable }: ToolRequest, { outcome, body }: PeerResponse): Agent[] {
  const hasResponded = outcome.startsWith('status-2') || outcome === 'too-large' || (service === 'http' && outcome === 'status-404');
  if (hasResponded) return [afterResult(agent, resultOf(service, body), 1)];
  const learns = afterResult(agent, AN_ERROR, 1);
  const fails = ended(agent, null, `${service}-${outcome}`);
  if (operation === 'get') return [learns];
  if (outcome === UNSEEN_FAILURE) return [learns, fails];
  if (outcome !== 'refused' && !outcome.startsWith('status-4')) return [fails];
  // Another request of a repeatable step may have taken effect.
  return isRepeatable ? [learns, fails] : [learns];
}

/** The agent as it is, and as it may have become with these responses to its steps. */
export function futuresOf(agent: Agent, responsesTo: (step: string) => readonly PeerResponse[]): Agent[] {
  if (!isWorking(agent)) return [agent];
  const { tool } = agent.work;
  const responses = responsesTo(stepOf(agent) ?? '');
  const next = responses.flatMap((response) => (tool === undefined ? [afterChat(agent, response)] : afterTool(agent, tool, response)));
  if (tool?.isRepeatable === false) next.push(ended(agent, null, 'tools-interrupted'));
  return [agent, ...next.flatMap((one) => futuresOf(one, responsesTo))];
}

/** What the model sees of a message that has ended. One without an answer is left out, unless it has called a tool. */
function exchangeOf({ turns }: Agent, { end }: Message): readonly Turn[] {
  if (end === undefined) return [];
  const said = turns.slice(end.turns[0] - 1, end.turns[1]);
  if (end.answer !== null) return said;
  if (said.length === 1) return [];
  return said.at(-1)?.role === 'tool' ? [...said, NO_ANSWER] : [...said, { role: 'tool', content: AN_ERROR }, NO_ANSWER];
}

function shownTurns(agent: Agent): readonly Turn[] {
  const current = agent.turns.slice((agent.work?.firstTurn ?? 1) - 1);
  return [...agent.messages.flatMap((message) => exchangeOf(agent, message)), ...current];
}

/** The request of the step at which the agent waits. */
export function requestOf(agent: Agent): Omit<PeerRequest, 'step'> {
  const { work, system, blocks, tools, agents } = agent;
  if (work?.tool !== undefined) return { service: work.tool.service, operation: work.tool.operation, body: work.tool.body };
  const core = blocks.map(({ label, text }) => `${label}: ${text}`).join('\n');
  const own = tools.map((tool): TraceValue => Object.fromEntries(Object.entries(tool).filter(([field]) => SHOWN_OF_TOOLS.includes(field))));
  const messages = [{ role: 'system', content: core === '' ? system : `${system}\n\n${core}` }, ...shownTurns(agent)];
  const builtIn = Object.keys(BUILT_IN).filter((name) => name !== 'ask_agent' || agents.length > 0);
  return { service: 'model', operation: 'chat', body: { messages, tools: [...own, ...builtIn] } };
}

/** Leaves out of a request to the model what `requestOf` does not predict: the words of errors, built-in tools and providers. */
export function plainRequest(body: TraceValue): TraceValue {
  if (!isFields(body) || !Array.isArray(body['messages']) || !Array.isArray(body['tools'])) return body;
  const nameOf = (tool: TraceValue): TraceValue =>
    isFields(tool) && typeof tool['name'] === 'string' && Object.hasOwn(BUILT_IN, tool['name']) ? tool['name'] : tool;
  const said = ({ providerMessage: _providerMessage, ...turn }: Fields): Fields => plainTurn(turn);
  const messages = (body['messages'] as readonly TraceValue[]).map((turn) => (isFields(turn) ? said(turn) : turn));
  return { ...body, messages, tools: (body['tools'] as readonly TraceValue[]).map(nameOf) };
}
