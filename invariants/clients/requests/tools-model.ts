/** What an agent does when its model calls a tool. */
import type { TraceValue } from '../../../src/core/ports.js';
import { AGENT_PAUSE_MICROS_MAX } from '../../../src/kelpie/tuning.js';
import { type Agent, type ToolRequest, withBlock } from './agent-model.js';
import { type Fields, isFields, type Tool } from './request.js';
import { run } from './sandbox-model.js';

/** Stands for every result that tells the model of an error, since their words are not promised. */
export const AN_ERROR = 'error: ...';

/** A request to a service, or a result that the agent finds by itself. That takes a step of its own if the agent has to wait for it. */
export type Use = { readonly request: ToolRequest } | { readonly result: string; readonly changes?: Partial<Agent>; readonly waits?: true };

const REFUSED: Use = { result: AN_ERROR };
const gives = (value: TraceValue, changes: Partial<Agent> = {}): Use => ({ result: JSON.stringify(value), changes });
const isName = (value: TraceValue | undefined): value is string => typeof value === 'string' && value !== '';
const isBetween = (value: TraceValue | undefined, min: number, max: number): value is number =>
  typeof value === 'number' && Number.isInteger(value) && value >= min && value <= max;
const http =
  (operation: string) =>
  (_: Agent, body: Fields): Use => ({ request: { service: 'http', operation, body, isRepeatable: true } });

const FOUND_MAX = 5;
const COUNT_MAX = 1_000_000;
const PAUSE_SECONDS_MAX = AGENT_PAUSE_MICROS_MAX / 1_000_000;

/** In the order in which the model gets them. Generated texts stay far below the sizes of the memory, which `memory-tiers` fills. */
export const BUILT_IN: Readonly<Record<string, (agent: Agent, args: Fields) => Use>> = {
  memory_set: ({ blocks }, { label, text }) =>
    isName(label) && typeof text === 'string' ? gives('ok', { blocks: withBlock(blocks, label, text) }) : REFUSED,
  memory_append({ blocks }, { label, text }) {
    if (!isName(label) || typeof text !== 'string') return REFUSED;
    return gives('ok', { blocks: withBlock(blocks, label, (blocks.find((block) => block.label === label)?.text ?? '') + text) });
  },
  archival_insert: ({ passages }, { text }) => (isName(text) ? gives(passages.length + 1, { passages: [...passages, text] }) : REFUSED),
  archival_search({ passages }, { query }) {
    if (typeof query !== 'string') return REFUSED;
    const words = query.toLowerCase().split(/\s+/);
    const newestFirst = passages.map((text, at) => ({ id: at + 1, text })).reverse();
    return gives(newestFirst.filter(({ text }) => words.every((word) => text.toLowerCase().includes(word))).slice(0, FOUND_MAX));
  },
  // Generated values never expire within a run.
  working_set: ({ working }, { key, value = null, ttlMicros = 1 }) =>
    isName(key) && isBetween(ttlMicros, 1, Number.MAX_SAFE_INTEGER) ? gives('ok', { working: { ...working, [key]: value } }) : REFUSED,
  working_get: ({ working }, { key }) => (typeof key === 'string' ? gives(working[key] ?? null) : REFUSED),
  working_count({ working }, { key, by }) {
    if (!isName(key) || !isBetween(by, -COUNT_MAX, COUNT_MAX)) return REFUSED;
    const before = working[key] ?? 0;
    return typeof before === 'number' ? gives(before + by, { working: { ...working, [key]: before + by } }) : REFUSED;
  },
  http_get: http('get'),
  http_put: http('put'),
  http_delete: http('delete'),
  pause_heartbeats: (_, { seconds }) => (isBetween(seconds, 1, PAUSE_SECONDS_MAX) ? { result: 'the pause is over', waits: true } : REFUSED),
  // Generated messages only make an agent ask itself, or one that does not exist.
  ask_agent: ({ agents }, { agent, text }) =>
    isName(agent) && agents.includes(agent) && typeof text === 'string' ? { result: AN_ERROR, waits: true } : REFUSED,
};

function ownUse(agent: Agent, { name, repeatable = false, parameters, program }: Tool, args: Fields): Use {
  if (parameters?.required?.some((field) => !(field in args)) === true) return REFUSED;
  if (program === undefined)
    return { request: { service: 'tools', operation: 'call', body: { name, arguments: args }, isRepeatable: repeatable } };
  const [files, answer] = run(agent.files, { program, input: JSON.stringify(args) });
  const { exitCode, output } = 'result' in answer && isFields(answer.result) ? answer.result : ({} as Fields);
  return { result: exitCode === 0 && typeof output === 'string' ? output : AN_ERROR, changes: { files }, waits: true };
}

export function useOf(agent: Agent, name: string, args: TraceValue): Use {
  if (!isFields(args)) return REFUSED;
  if (Object.hasOwn(BUILT_IN, name)) return BUILT_IN[name]?.(agent, args) ?? REFUSED;
  const tool = agent.tools.find((one) => one.name === name);
  return tool === undefined ? REFUSED : ownUse(agent, tool, args);
}
