/** Messages to agents: sent and answered, read later, or followed as server-sent events. */
import { Readable } from 'node:stream';
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import type { AcceptedMessage, AgentService, MessageView } from '../../agents/agent-service.js';
import { KelpieError, shuttingDown } from '../../values/errors.js';
import type { Micros } from '../../../core/ports.js';
import { valueOf } from './agent-routes.js';
import { answerTo, internalError } from './errors.js';
import type { FrontAccess } from './front-access.js';
import { type WatchOptions, watchMessage } from './message-watch.js';
import { fieldsOf, keyOf, numberIn, preferencesOf, wantsEvents } from './request-options.js';

interface OneAgent {
  readonly Params: { readonly agent: string };
}
interface OneMessage {
  readonly Params: { readonly agent: string; readonly message: string };
  readonly Querystring: { readonly incarnation?: string };
}

/** Proxies and clients give up on connections that are silent for longer. */
const SILENCE_MICROS_MAX: Micros = 15_000_000;

const turnsAfterOf = ({ headers }: FastifyRequest): number => numberIn(headers['last-event-id']?.toString(), 'Last-Event-ID') ?? 0;

export function messageRoutes(app: FastifyInstance, front: FrontAccess): void {
  const { clock, settings } = front;

  /** Answers with the message as it is when the time is over, or with all that happens until then. */
  const follow = async (request: FastifyRequest, reply: FastifyReply, agents: AgentService, agent: string, accepted: AcceptedMessage) => {
    const { waitMicros, isAsync } = preferencesOf(request, settings.requestMicrosMax);
    const watch: WatchOptions = {
      agents,
      clock,
      untilMicros: clock.monotonicMicros() + waitMicros,
      turnsAfter: turnsAfterOf(request),
      isStopping: () => front.phase === 'stopping',
    };
    const path = `/v1/agents/${agent}/messages/${accepted.message}?incarnation=${accepted.incarnation}`;
    if (wantsEvents(request)) {
      reply.header('content-type', 'text/event-stream').header('cache-control', 'no-store').header('content-location', path);
      return reply.send(Readable.from(events(agent, accepted, watch, front.node)));
    }
    let seen: MessageView = { message: accepted.message, status: 'accepted', answer: null, error: null, iterations: 0 };
    if (!isAsync) for await (const { turns: _, ...view } of watchMessage(agent, accepted, watch)) seen = view;
    if (seen.status === 'accepted') reply.code(202).header('location', path);
    return { ...seen, incarnation: accepted.incarnation };
  };

  app.post<OneAgent>('/v1/agents/:agent/messages', async (request, reply) => {
    const { agent } = request.params;
    const { text } = fieldsOf(request.body, 'a message', ['text']);
    const { agents } = front.serving();
    const { waitMicros } = preferencesOf(request, settings.requestMicrosMax);
    // A request that is rejected for this header must not have stored its message.
    turnsAfterOf(request);
    // The agent checks that it is a text.
    const accepted = valueOf(await agents.send(agent, text as string, { ...keyOf(request), deadlineMicros: waitMicros }));
    return follow(request, reply, agents, agent, accepted);
  });

  app.get<OneMessage>('/v1/agents/:agent/messages/:message', async (request, reply) => {
    const { agent } = request.params;
    const { agents } = front.serving();
    const message = numberIn(request.params.message, 'the number of a message') ?? 0;
    const incarnation = request.query.incarnation ?? valueOf(await agents.get(agent)).incarnation;
    const view = valueOf(await agents.message(agent, { message, incarnation }, { turnsAfter: 0 }));
    if (wantsEvents(request)) return follow(request, reply, agents, agent, { message, incarnation });
    return { ...view, incarnation };
  });
}

/** Server-sent events: `accepted`, `turn` for everything that is said about the message, and `done`, `failed` or `error` as the last one. */
async function* events(agent: string, accepted: AcceptedMessage, watch: WatchOptions, node: string): AsyncGenerator<string, void> {
  const { clock } = watch;
  yield event('accepted', accepted);
  let spokenMicros = clock.monotonicMicros();
  try {
    for await (const { turns = [], ...view } of watchMessage(agent, accepted, watch)) {
      for (const turn of turns) yield event('turn', turn, turn.turn);
      if (view.status !== 'accepted') return yield event(view.status, view);
      if (turns.length > 0) spokenMicros = clock.monotonicMicros();
      if (clock.monotonicMicros() - spokenMicros < SILENCE_MICROS_MAX) continue;
      spokenMicros = clock.monotonicMicros();
      yield ': the agent is at work\n\n';
    }
    // The agent goes on with the message.
    if (watch.isStopping()) throw shuttingDown(node).asUnsure();
    throw new KelpieError('timeout', `agent ${agent} has not responded in time; follow the message later`, { unsure: true });
  } catch (error) {
    yield event('error', (answerTo(error) ?? internalError()).body);
  }
}

const event = (type: string, data: object, id?: number): string =>
  `${id === undefined ? '' : `id: ${id}\n`}event: ${type}\ndata: ${JSON.stringify(data)}\n\n`;
