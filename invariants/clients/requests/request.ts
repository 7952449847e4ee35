/** What generated clients may ask of agents, sandboxes and counters. Requests name their arguments, so that long ones stay out of traces. */
import type { TraceValue } from '../../../src/core/ports.js';

export type Fields = { readonly [name: string]: TraceValue };

export type Tool = {
  readonly name: string;
  readonly repeatable?: boolean;
  readonly description?: string;
  readonly parameters?: { readonly type: string; readonly required?: readonly string[] };
  readonly program?: string;
};

export type Profile = {
  readonly name?: string;
  readonly system?: string;
  readonly tools?: readonly Tool[];
  readonly agents?: readonly string[];
  readonly blocks?: readonly { readonly label: string; readonly text: string | null }[];
};

/** `key` is the idempotency key or request id. Each target has its own. */
export type Request = { readonly target: string; readonly key: string } & (
  | { readonly action: 'create' | 'update'; readonly profile: string }
  | { readonly action: 'get' | 'delete' }
  | { readonly action: 'send'; readonly text: string }
  /** Waits for the end of a message. */
  | { readonly action: 'read'; readonly incarnation: string; readonly message: number; readonly turnsAfter: number }
  | { readonly action: 'list'; readonly after: string | null; readonly limit: number }
  | { readonly action: 'run'; readonly command: string }
  | { readonly action: 'suspend' | 'erase' }
  | { readonly action: 'add'; readonly amount: number }
  /** Waits until no node has an open HTTP request. */
  | { readonly action: 'load' }
);

/** The final answer, after as many attempts as that took. */
export type Answer = { readonly result: TraceValue } | { readonly refused: string };

/** By one byte, and not if its characters are counted. */
const TOO_LONG = `${'é'.repeat(8_192)}x`;
/** Stands for a text that is too long. */
export const LONG_TEXT = '(too long)';
export const textOf = (text: string): string => (text === LONG_TEXT ? TOO_LONG : text);

const ECHO: Tool = { name: 'echo', repeatable: true, description: 'Returns its arguments.' };
const ADD: Tool = { name: 'add', repeatable: true, parameters: { type: 'object', required: ['a', 'b'] } };
const SERVED: readonly Tool[] = [ECHO, ADD, { name: 'count' }, { name: 'fail' }];
const PROGRAMS: readonly Tool[] = [
  { name: 'note', program: 'append' },
  { name: 'crash', program: 'fail' },
];
const block = (label: string, text: string | null): NonNullable<Profile['blocks']>[number] => ({ label, text });

/** No two are equal. One without a name cannot create an agent. A wrong one has something right before its mistake. */
export const PROFILES: Readonly<Record<string, readonly [profile: Profile, refusal?: string]>> = {
  plain: [{ name: 'Plain' }],
  served: [
    {
      name: 'Served',
      system: 'Use your tools.',
      tools: SERVED,
      agents: ['absent'],
      blocks: [block('persona', 'careful'), block('human', 'Zoë')],
    },
  ],
  sandboxed: [{ name: 'Sandboxed', tools: [...SERVED, ...PROGRAMS] }],
  'fewer-tools': [{ name: 'Few', system: '', tools: [ADD], agents: ['other'] }],
  'other-blocks': [{ name: '名', blocks: [block('plan', 'line 1\nline 2'), block('persona', ''), block('plan', 'later')] }],
  'fewer-blocks': [{ name: '', system: 'Forget.', blocks: [block('persona', null), block('absent', null)] }],
  'one-block': [{ blocks: [block('a/b %ü?', ' ')] }],
  'other-persona': [{ blocks: [block('persona', 'bold')] }],
  'no-persona': [{ blocks: [block('persona', null)] }],
  'no-tools': [{ tools: [], agents: [] }],
  'longest-name': [{ name: 'é'.repeat(128) }],
  'long-name': [{ name: `${'é'.repeat(128)}x`, system: 'Never stored.' }, 'too-large'],
  'twin-tools': [{ name: 'Twins', tools: [ECHO, ECHO] }, 'invalid-argument'],
  'wrong-schema': [{ name: 'Schema', tools: [{ name: 'echo', parameters: { type: 'string' } }] }, 'invalid-argument'],
  'empty-label': [{ name: 'Label', blocks: [block('human', 'never stored'), block('', 'text')] }, 'invalid-argument'],
  'long-block': [{ name: 'Block', blocks: [block('human', null), block('long', TOO_LONG)] }, 'too-large'],
};

export type Command = {
  readonly program: string;
  readonly args?: readonly string[];
  readonly input?: string;
  readonly timeoutMicros?: number;
  readonly outputBytesMax?: number;
  readonly portable?: boolean;
};

export const COMMANDS: Readonly<Record<string, Command>> = {
  append: { program: 'append', input: 'a' },
  'append-wasm': { program: 'append.wasm', input: 'ü' },
  'append-other': { program: 'append', args: ['other'], input: 'o' },
  show: { program: 'append' },
  // It has changed its file when it fails.
  'append-too-much': { program: 'append', input: 'lost', outputBytesMax: 3 },
  'append-portable': { program: 'append', input: 'p', portable: true, timeoutMicros: 60_000_000, outputBytesMax: 200_000 },
  'append-up-to-2': { program: 'append', args: ['short'], input: 'ü', outputBytesMax: 2 },
  'show-other': { program: 'append', args: ['other'] },
  arguments: { program: 'arguments', args: ['a b', '', '"'] },
  fail: { program: 'fail' },
  grow: { program: 'grow' },
  flood: { program: 'flood', outputBytesMax: 100 },
  spin: { program: 'spin', timeoutMicros: 200_000 },
  unknown: { program: 'unknown' },
  'wrong-timeout': { program: 'append', input: 'lost', timeoutMicros: 0 },
  'long-timeout': { program: 'append', input: 'lost', timeoutMicros: 60_000_001 },
  'long-output': { program: 'append', input: 'lost', outputBytesMax: 200_001 },
};

/** Throws RangeError for an unknown name. */
export function named<Value>(table: Readonly<Record<string, Value>>, name: string): Value {
  const value = Object.hasOwn(table, name) ? table[name] : undefined;
  if (value === undefined) throw new RangeError(`${name} is none of ${Object.keys(table).join(', ')}`);
  return value;
}

export const isFields = (value: TraceValue | undefined): value is Fields =>
  typeof value === 'object' && value !== null && !Array.isArray(value);
