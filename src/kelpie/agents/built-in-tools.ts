/** The tools that every agent has, as the model sees them. `memory-tools.ts` and `loop.ts` carry them out. */
import type { Json } from '../values/json.js';
import { AGENT_PAUSE_MICROS_MAX, type AgentProfile } from './agent-state.js';
import { integer, type JsonSchema, type ModelTool, objectSchema, text } from './tool-schemas.js';
import { SECOND } from '../../core/time.js';
import { KelpieError } from '../values/errors.js';

const ANYTHING: JsonSchema = {};
const KEY = text('Name of the value');

/** The service decides which arguments it takes. */
const httpTool = (name: string, description: string): Required<ModelTool> => ({ name, description, parameters: { type: 'object' } });

const HTTP_TOOLS = [
  httpTool('http_get', 'Reads from the HTTP service.'),
  httpTool('http_put', 'Writes to the HTTP service.'),
  httpTool('http_delete', 'Deletes from the HTTP service.'),
];

const askTool = (agents: readonly string[]): Required<ModelTool> => ({
  name: 'ask_agent',
  description: 'Sends a message to another agent and waits for its answer.',
  parameters: objectSchema({ agent: text(`Id of the agent, one of: ${agents.join(', ')}`), text: text('The message') }),
});

export const BUILT_IN_TOOLS: readonly Required<ModelTool>[] = [
  {
    name: 'memory_set',
    description: 'Replaces a block of your core memory, which you see in every conversation.',
    parameters: objectSchema({ label: text('Name of the block'), text: text('Its new text') }),
  },
  {
    name: 'memory_append',
    description: 'Adds text to the end of a block of your core memory.',
    parameters: objectSchema({ label: text('Name of the block'), text: text('What to add') }),
  },
  {
    name: 'archival_insert',
    description: 'Stores a passage in your archive, where you can search for it later.',
    parameters: objectSchema({ text: text('The passage') }),
  },
  {
    name: 'archival_search',
    description: 'Finds passages of your archive that contain these words.',
    parameters: objectSchema({ query: text('Words to look for') }),
  },
  {
    name: 'working_set',
    description: 'Stores a value for this task, optionally for a limited time.',
    parameters: objectSchema(
      { key: KEY, value: ANYTHING, ttlMicros: integer('How long to keep it, in microseconds', 1, 2 ** 50) },
      'ttlMicros',
    ),
  },
  { name: 'working_get', description: 'Reads a value that was stored for this task.', parameters: objectSchema({ key: KEY }) },
  {
    name: 'working_count',
    description: 'Adds to a number that is stored for this task, and returns the sum.',
    parameters: objectSchema({ key: KEY, by: integer('What to add', -1_000_000, 1_000_000) }),
  },
  ...HTTP_TOOLS,
  {
    name: 'pause_heartbeats',
    description: 'Waits before you go on.',
    parameters: objectSchema({ seconds: integer('How long to wait', 1, AGENT_PAUSE_MICROS_MAX / SECOND) }),
  },
  askTool([]),
];

const BY_NAME = new Map(BUILT_IN_TOOLS.map((tool) => [tool.name, tool]));

/** A call of such a name would reach the built-in tool. Errors: `invalid-argument`. */
export function checkOwnTools(tools: readonly ModelTool[]): void {
  const name = tools.find((tool) => BY_NAME.has(tool.name))?.name;
  if (name === undefined) return;
  throw new KelpieError('invalid-argument', `tools: every agent has a built-in tool ${name}; leave this one out, or rename it`);
}

/** The tools that can run without the `lacking` services. Built-in ones have only their names, since the driver knows the rest. */
export function offeredTools(
  { tools: own, agents }: Pick<AgentProfile, 'tools' | 'agents'>,
  lacking: readonly Json[],
): readonly ModelTool[] {
  const usable = own.filter(({ name, program }) => !BY_NAME.has(name) && !lacking.includes(program === undefined ? 'tools' : 'sandbox'));
  const builtIn = BUILT_IN_TOOLS.filter((tool) => tool.name !== 'ask_agent' && !(HTTP_TOOLS.includes(tool) && lacking.includes('http')));
  return [
    ...usable.map(({ repeatable: _repeatable, program: _program, ...shown }) => shown),
    ...builtIn.map(({ name }) => ({ name })),
    ...(agents === undefined ? [] : [askTool(agents)]),
  ];
}

/** The tool with its description and schema. */
export const described = (tool: ModelTool): ModelTool => (tool.parameters === undefined ? (BY_NAME.get(tool.name) ?? tool) : tool);
