/**
 * How messages to agents end when the simulated model, tools and HTTP service work on them. The model calls the tools that a message names,
 * one after the other, and then answers with the last result. So the text of a message says what its answer may be.
 */
import type { MessageOutcome } from '../../../src/kelpie/agents/agent-service.js';
import { AGENT_ITERATIONS_MAX } from '../../../src/kelpie/agents/agent-state.js';

type Arguments = { readonly [name: string]: unknown };

const isInteger = (result: string): boolean => /^-?\d+$/.test(result);
/** What the model gets from a tool that refuses its arguments, and from an agent that does not answer. */
const isRefusal = (result: string): boolean => result.startsWith('error: ');
/** The model also gets to see what the HTTP service says about something that is not there. */
const isHttpError = (result: string): boolean => result.startsWith('{"error":');

/** Whether a tool may have this result. */
const RESULTS: Readonly<Record<string, (result: string, args: Arguments) => boolean>> = {
  echo: (result, args) => result === JSON.stringify(args),
  add: (result, { a, b }) => result === `${Number(a) + Number(b)}`,
  count: isInteger,
  http_put: (result, { key, value }) => result === JSON.stringify({ key, value }) || isHttpError(result),
  http_get: (result, { key }) => result.startsWith(`{"key":${JSON.stringify(key)},"value":`) || isHttpError(result),
  working_set: (result) => result === '"ok"',
  working_count: isInteger,
  archival_insert: isInteger,
  // The passage is missing if the model left out the call that inserts it.
  archival_search: (result, { query }) => result === '[]' || (result.startsWith('[{"id":') && result.includes(String(query))),
  pause_heartbeats: (result) => result === 'the pause is over',
  ask_agent: (result, { text }) => callsBefore(String(text), result) !== undefined,
};

interface Call {
  readonly name: string;
  readonly args: Arguments;
}

/** The calls of tools that a message asks for. */
const callsIn = (text: string): readonly Call[] =>
  text
    .split('\n')
    .filter((line) => line.startsWith('use '))
    .map((line) => {
      const [, name = '', args = ''] = /^use (\S+)\s*(.*)$/.exec(line) ?? [];
      return { name, args: JSON.parse(args === '' ? '{}' : args) as Arguments };
    });

/**
 * After how many calls of tools the model may give this answer; undefined if it never does. Under faults it also makes calls that nobody asked
 * for, in the place of others or after them. All of these are refused.
 */
function callsBefore(text: string, answer: string): number | undefined {
  const calls = callsIn(text);
  if (answer === `You said: ${text}`) return calls.length === 0 ? 0 : undefined;
  const missing = calls.findIndex(({ name }) => !(name in RESULTS) && answer === `I have no tool ${name}.`);
  if (missing !== -1) return missing;
  const [, count = '0', result = ''] = /^The last of (\d+) results: (.*)$/s.exec(answer) ?? [];
  const made = Number(count);
  if (made === 0 || made < calls.length) return undefined;
  const last = calls[made - 1];
  return isRefusal(result) || (last !== undefined && RESULTS[last.name]?.(result, last.args) === true) ? made : undefined;
}

/** Says why a message with this text cannot have ended like this. */
export function scriptedEnd(
  text: string,
  { answer, error, iterations }: Pick<MessageOutcome, 'answer' | 'error' | 'iterations'>,
): string | undefined {
  if (error === null) {
    const calls = callsBefore(text, answer ?? '');
    if (calls === undefined) return `the answer is '${answer}', and the message was '${text}'`;
    return iterations === calls + 1 ? undefined : `the model was called ${iterations} times, and the answer tells of ${calls + 1}`;
  }
  // The code begins with the service that failed.
  const [about = ''] = error.code.split('-');
  const isPossible =
    error.code === 'iterations' ? iterations === AGENT_ITERATIONS_MAX : iterations > 0 && iterations <= AGENT_ITERATIONS_MAX;
  if (isPossible && about !== '' && error.message.includes(about)) return undefined;
  return `code ${error.code} does not fit the error '${error.message}' after ${iterations} calls of the model`;
}
