/** Tools for an agent's own memory. They run in the invocation that records the model's answer and commit with it. */
import type { MemoryEvent } from '../events/kelpie-events.js';
import { KelpieError, type KelpieErrorCode } from '../values/errors.js';
import type { Json } from '../values/json.js';
import { type Fields, numberField, textField } from './agent-state.js';
import type { AgentAccess } from './operations.js';

const emitChange = ({ ctx, emit }: AgentAccess, change: Pick<MemoryEvent, 'tier' | 'key' | 'how'>): void =>
  emit({ type: 'memory.change', actor: ctx.actor.key, request: ctx.request, ...change });

const TTL_MICROS_MAX = Number.MAX_SAFE_INTEGER / 4;
/** Each word is looked for in a whole page of passages before other work gets a turn. */
const QUERY_WORDS_MAX = 256;

const MEMORY_TOOLS: Readonly<Record<string, (access: AgentAccess, args: Fields) => Promise<Json>>> = {
  async memory_set(access, args) {
    const label = textField(args, 'label');
    await access.memory.core.set(label, textField(args, 'text'));
    emitChange(access, { tier: 'core', key: label, how: 'set' });
    return 'ok';
  },
  async memory_append(access, args) {
    const label = textField(args, 'label');
    await access.memory.core.append(label, textField(args, 'text'));
    emitChange(access, { tier: 'core', key: label, how: 'append' });
    return 'ok';
  },
  async archival_insert(access, args) {
    const id = await access.memory.archival.append(textField(args, 'text'));
    emitChange(access, { tier: 'archival', key: String(id), how: 'append' });
    return id;
  },
  async archival_search(access, args) {
    const query = textField(args, 'query');
    if (query.split(/\s+/).length > QUERY_WORDS_MAX) throw new KelpieError('too-large', `query may have at most ${QUERY_WORDS_MAX} words`);
    const found = await access.memory.archival.search(query, { limit: 5 });
    return found.map(({ id, text }) => ({ id, text: text.slice(0, 1_000) }));
  },
  async working_set(access, args) {
    const key = textField(args, 'key');
    const ttl = args['ttlMicros'] === undefined ? {} : { ttlMicros: numberField(args, 'ttlMicros', 1, TTL_MICROS_MAX) };
    await access.memory.working.set(key, args['value'] ?? null, ttl);
    emitChange(access, { tier: 'working', key, how: 'set' });
    return 'ok';
  },
  async working_get(access, args) {
    return (await access.memory.working.get(textField(args, 'key'))) ?? null;
  },
  async working_count(access, args) {
    const key = textField(args, 'key');
    const sum = await access.memory.working.increment(key, numberField(args, 'by', -1_000_000, 1_000_000));
    emitChange(access, { tier: 'working', key, how: 'set' });
    return sum;
  },
};

export const MEMORY_TOOL_NAMES: readonly string[] = Object.keys(MEMORY_TOOLS);

/** Errors that the model can correct. It gets them as the result of the tool; other errors fail the invocation. */
const CORRECTABLE: ReadonlySet<KelpieErrorCode> = new Set<KelpieErrorCode>(['invalid-argument', 'too-large', 'not-found']);

/** The result of a memory tool as the model sees it; undefined for other tools. */
export async function useMemoryTool(access: AgentAccess, name: string, args: Fields): Promise<string | undefined> {
  const tool = Object.hasOwn(MEMORY_TOOLS, name) ? MEMORY_TOOLS[name] : undefined;
  if (tool === undefined) return undefined;
  try {
    return JSON.stringify(await tool(access, args));
  } catch (error) {
    if (!(error instanceof KelpieError) || !CORRECTABLE.has(error.code)) throw error;
    return `error: ${error.message}`;
  }
}
