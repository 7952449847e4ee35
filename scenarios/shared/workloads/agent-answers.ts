/** What the answers of agents may be, as far as the requests of `AgentClient` alone say it. */
import type { AgentView, MessageOutcome } from '../../../src/kelpie/agents/agent-service.js';
import type { AgentSpec } from '../../../src/kelpie/agents/agent-state.js';
import { all, type AnswerCheck, hasFormOf, isExactly, isSorted } from './answer-checks.js';
import { scriptedEnd } from './scripted-answers.js';
import type { TraceValue } from '../../../src/core/ports.js';

const TOOLS = [
  { name: 'echo', repeatable: true },
  { name: 'add', repeatable: true },
  { name: 'count', repeatable: false },
];

/** What clients create under this id. Nobody changes the system prompt and the tools later. */
/** Those that messages ask, of which `nobody` never exists. */
const ASKED: readonly string[] = ['g1', 'g2', 'g3', 'nobody'];

export const agentSpec = (agent: string): AgentSpec => ({ name: agent, system: `You are ${agent}.`, tools: TOOLS, agents: ASKED });

/** The memory block that an operation adds to an agent. Its text follows from its label, so that a read can be judged. */
export const blockOf = (agent: string, op: string): { readonly label: string; readonly text: string } => ({
  label: op,
  text: `${agent} learns ${op}`,
});

const isAbout =
  (agent: string): AnswerCheck =>
  (answer) => {
    const { id } = answer as { readonly id: string };
    return id === agent ? undefined : `it is about agent '${id}'`;
  };

const STAMP = { id: '', incarnation: '', version: 0 };

/** The answer to `create`, `update` and `delete`. */
export const stampOf = (agent: string): AnswerCheck => all(hasFormOf(STAMP), isAbout(agent));

const VIEW = {
  ...STAMP,
  name: '',
  system: '',
  tools: [{ name: '', repeatable: false }],
  agents: [''],
  blocks: [{ label: '', text: '' }],
  pending: 0,
};

/** The answer to `get`. */
export const viewOf = (agent: string): AnswerCheck =>
  all(hasFormOf(VIEW), isAbout(agent), (answer) => contradiction(agent, answer as unknown as AgentView));

function contradiction(agent: string, { system, tools, blocks }: AgentView): string | undefined {
  const spec = agentSpec(agent);
  if (system !== spec.system) return `its system prompt is '${system}', and it was created with '${spec.system}'`;
  const wrongTools = isExactly(TOOLS)(tools);
  if (wrongTools !== undefined) return `its tools are not those that it was created with: ${wrongTools}`;
  const wrong = blocks.find(({ label, text }) => text !== blockOf(agent, label).text);
  return wrong === undefined ? undefined : `the text of block ${wrong.label} is '${wrong.text}'`;
}

/** The answer to `list`. All agents of a scenario fit on one page. */
export const PAGE: AnswerCheck = all(hasFormOf({ agents: [''], after: null }), isSorted('agents'));

const DONE = hasFormOf({ message: 0, status: '', answer: '', error: null, iterations: 0 });
const FAILED = hasFormOf({ message: 0, status: '', answer: null, error: { code: '', message: '' }, iterations: 0 });
const WARNING = hasFormOf({ code: '', message: '' });

/** The answer to a message with this text. */
export const endOf =
  (text: string): AnswerCheck =>
  (answer) => {
    const { warning, ...outcome } = answer as Readonly<Record<string, TraceValue>>;
    const { answer: said, error, iterations, ...rest } = outcome as unknown as MessageOutcome;
    // A wrong answer may have any status.
    const status: string = rest.status;
    const misfit = status === 'done' ? DONE(outcome) : status === 'failed' ? FAILED(outcome) : `its status is '${status}'`;
    if (misfit !== undefined) return misfit;
    // A model that faults make fail, respond and fail again looks like one whose context is full.
    return (warning === undefined ? undefined : WARNING(warning)) ?? scriptedEnd(text, { answer: said, error, iterations });
  };
