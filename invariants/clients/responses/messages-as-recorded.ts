/**
 * Clients learn about messages what their agent has recorded: the number and the end of their own message, and how many wait. While a commit is
 * under way clients may see the agent before or after it.
 */
import type { TraceValue } from '../../../src/core/ports.js';
import type { TraceEvent } from '../../../src/core/trace.js';
import { AGENT_MESSAGE_TYPES, AgentMessages } from '../../shared/agent-messages.js';
import { bodyOf, type EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import { type Checker, type Invariant, type ViolationDetails, violationAt } from '../../../src/core/invariant.js';

/** The parts of answers that are judged. */
type View = { readonly incarnation: string; readonly pending: number };
type End = {
  readonly message: number;
  readonly status: string;
  readonly error: { readonly code: string } | null;
  readonly iterations: number;
};

const has = (value: TraceValue, ...names: readonly string[]): boolean =>
  typeof value === 'object' && value !== null && names.every((name) => name in value);

interface Asked {
  readonly agent: string;
  readonly key: string;
  readonly at: number;
}

class MessagesAsRecorded implements Checker {
  comparisons = 0;
  readonly #messages = new AgentMessages();
  readonly #asked = new Map<string, Asked>();

  observe(event: TraceEvent): ViolationDetails | undefined {
    const body = bodyOf(event);
    if (body.type === 'op.invoke') {
      if (!body.kind.startsWith('agent ') || !has(body.args, 'agent')) return undefined;
      const { agent, key = '' } = body.args as { readonly agent: string; readonly key?: string };
      this.#asked.set(body.op, { agent, key, at: event.index });
      return undefined;
    }
    if (body.type !== 'op.ok') {
      this.#messages.observe(event);
      return undefined;
    }
    const asked = this.#asked.get(body.op);
    if (asked === undefined) return undefined;
    const { result } = body;
    if (has(result, 'incarnation', 'pending')) return this.#judgeView(event, asked, result as unknown as View);
    return has(result, 'message', 'status') ? this.#judgeEnd(event, asked, result as unknown as End) : undefined;
  }

  /** The number of waiting messages that the agent had at some moment of the read. */
  #judgeView(event: TraceEvent, { agent, at }: Asked, { incarnation, pending }: View): ViolationDetails | undefined {
    const accepted = new Map<number, boolean>();
    const ended = new Map<number, boolean>();
    for (const { body, certainSince } of this.#messages.of(agent)) {
      if (body.incarnation !== incarnation) continue;
      const states = body.type === 'message.accept' ? accepted : ended;
      states.set(body.message, certainSince < at || states.get(body.message) === true);
    }
    const waiting = [...accepted];
    const most = waiting.filter(([message]) => ended.get(message) !== true).length;
    const least = waiting.filter(([message, isCertain]) => isCertain && !ended.has(message)).length;
    this.comparisons++;
    if (pending >= least && pending <= most) return undefined;
    const expected = least === most ? `${most}` : `${least} to ${most}`;
    return violationAt(event, `agent ${agent} says that ${expected} of its messages wait`, `it says ${pending}`, undefined, [at]);
  }

  #judgeEnd(event: TraceEvent, { agent, key }: Asked, { message, status, error, iterations }: End): ViolationDetails | undefined {
    const records = [...this.#messages.of(agent)];
    const accepts = records.filter(({ body }) => body.type === 'message.accept' && body.key === key);
    const ends = accepts.flatMap(({ body: accept }) =>
      records.filter(
        ({ body }) => body.type === 'message.end' && body.message === accept.message && body.incarnation === accept.incarnation,
      ),
    );
    const texts = ends.map(({ body }) =>
      body.type === 'message.end' ? textOf(body.message, body.status, body.code, body.iterations) : '',
    );
    const seen = textOf(message, status, error?.code ?? null, iterations);
    this.comparisons++;
    if (texts.includes(seen)) return undefined;
    const expected =
      texts.length === 0
        ? `agent ${agent} has ended the message before it responds`
        : `the response of agent ${agent} is: ${texts.join(' or ')}`;
    return violationAt(
      event,
      expected,
      `it is: ${seen}`,
      undefined,
      [...accepts, ...ends].map(({ since }) => since),
    );
  }
}

const textOf = (message: number, status: string, code: string | null, iterations: number): string =>
  `message ${message} ${status}${code === null ? '' : ` with ${code}`} after ${iterations} calls of the model`;

export const messagesAsRecorded: Invariant<EventBody> = {
  id: 'messages-as-recorded',
  statement: 'Clients learn how their message to an agent ended, and how many messages wait, as the agent has recorded it.',
  kind: 'always',
  eventTypes: [...AGENT_MESSAGE_TYPES, 'op.invoke', 'op.ok'],
  start: () => new MessagesAsRecorded(),
};
