/** The platform of a host's function program, with requests between hosts over its transport. */
import type { MessageHandler, Platform, Transport } from '../core/ports.js';
import type { CheckEvent, HostEvent } from './simulation-events.js';
import { type HostContext, type JsonValue, micros, REQUEST_TIMEOUT_MS, RequestError } from './sim.js';
import { headOf } from '../sim/injection/step-labels.js';
import { sleeper } from './sleeper.js';
import { checkOptions, type OptionNames } from '../core/options.js';
import { UsageError } from '../core/usage-error.js';
import { messageOf } from '../core/values.js';
import type { Environment, RunningProcess } from '../core/environment.js';
import type { Caveat } from '../core/run.js';
import { keepEvidence, type Evidence, placeEvidence } from './checks.js';
import { ErrorRule, IF_EXPECTED, isAssertion } from './error-rule.js';
import { handleUnder } from './service-faults.js';

type Answer =
  | { readonly kind: 'answer'; readonly body: JsonValue }
  | { readonly kind: 'failed'; readonly message: string }
  | { readonly kind: 'refused' };
/** `probe` only asks whether requests are handled. */
type Question = { readonly kind: 'request'; readonly body: JsonValue } | { readonly kind: 'probe' };
/** As the port and sequence numbers of a connection do, it keeps a host from taking messages that are meant for another or for a former process. */
interface Address {
  readonly to: string;
  /** Of the process that asks. */
  readonly session: number;
  /** Counts the questions of the session. */
  readonly id: number;
}

/** First byte of messages between host contexts. Everything else belongs to the program. */
const MARK = 0xc5;
const PROBE_EVERY_MS = 10;
const PROBE_TIMEOUT_MS = 200;
const WAIT_TIMEOUT_MS = 30_000;
const SESSIONS = 2 ** 32;

type RequestOptions = NonNullable<Parameters<HostContext['request']>[2]>;
const REQUEST_OPTIONS: OptionNames<RequestOptions> = { timeoutMs: true };

const encoder = new TextEncoder();
const decoder = new TextDecoder();

const encode = (message: (Question | Answer) & Address): Uint8Array => {
  const text = encoder.encode(JSON.stringify(message));
  const bytes = new Uint8Array(text.length + 1);
  bytes[0] = MARK;
  bytes.set(text, 1);
  return bytes;
};

const TOPIC_BYTES = 72;
/** The kind of a message, and the first field of its body with the value, if that is a word. */
const TOPIC = /^.\{"kind":"(\w+)"(?:,"body":(?:\{"([a-z_]+)":)?(?:"?([a-z_]+)[",}])?)?/i;

/** Names a message between host contexts for the labels of steps, such as `request vote` or `response true`. */
export function topicOfMessage(bytes: Uint8Array): string | undefined {
  if (bytes[0] !== MARK) return undefined;
  const [, kind, field, word] = TOPIC.exec(headOf(bytes, TOPIC_BYTES)) ?? [];
  const name = kind === 'answer' ? 'response' : kind;
  const about = field === undefined || /^(?:type|kind|op|method)$/.test(field) ? word : field;
  return about === undefined ? name : `${name} ${about}`;
}

/** A TypeError may reject bad input on purpose. `fetch` reports a failure of the network as one with a cause. */
const isSuspect = (error: unknown): error is Error => (error instanceof TypeError && error.cause === undefined) || isAssertion(error);

const brokenHandler = (node: string, error: Error): Caveat => ({
  id: `handler/${node}`,
  text: `The request handler of '${node}' threw ${String(error)}. Its client got that as a failed request, which may hide a bug in the handler.`,
});

/** How a simulation judges the errors of handlers. */
export interface HandlerJudge {
  readonly rule: ErrorRule;
  isDisturbed(): boolean;
  /** Gets an assertion that has thrown. */
  fail(error: Error): void;
}

export interface OwnContext {
  readonly context: HostContext;
  /** Whether the program answers requests. */
  readonly handles: () => boolean;
}

/**
 * @param hostNames names of all hosts that have been started, for requests to one that does not exist.
 * @param simulated absent on a real machine.
 * @param judge without it, only a programming error of a handler fails the run, and an assertion is a caveat.
 */
export function hostContext(
  platform: Platform,
  hostNames: () => readonly string[],
  simulated?: Pick<RunningProcess, 'judgeRequest' | 'caveat' | 'work' | 'names'>,
  judge?: HandlerJudge,
  environment?: Environment,
): OwnContext {
  const { transport, clock, node, tracer, random } = platform;
  const session = random.fork('session').int(SESSIONS);
  const waiting = new Map<number, (answer: Answer) => void>();
  let handler: Parameters<HostContext['handle']>[0] | undefined;
  let ownHandler: MessageHandler | undefined;
  let questions = 0;

  /** Programs catch the errors of requests, so a mistake in the use of this package also fails the run directly. */
  const failRun = (check: string, expected: string, seen: string, evidence: Evidence = {}): void => {
    const event: CheckEvent = { type: 'check.failed', check, expected, seen };
    keepEvidence(event, evidence);
    tracer.emit(event);
  };

  const judgeError = (error: unknown): void => {
    if (error instanceof UsageError) return failRun('usage', 'correct use of kelpie-dst', error.message);
    const rule = judge?.rule ?? new ErrorRule(undefined, environment);
    const unexpected = rule.isMistake(error) ? (error as Error) : judge && rule.unexpectedIn(error, judge.isDisturbed());
    if (unexpected === undefined) return void (isSuspect(error) && !rule.expects(error) && simulated?.caveat(brokenHandler(node, error)));
    if (isAssertion(unexpected)) return judge?.fail(unexpected);
    // The messages of the engine differ between versions of Node, so they stay out of the trace.
    const seen = `the request handler of '${node}' threw`;
    const cause = unexpected === error ? '' : `, because of ${String(unexpected)}`;
    failRun('handler', 'a request handler has no programming error', seen, {
      ...placeEvidence(environment, unexpected),
      seen: `${seen} ${String(error)}${cause}${judge === undefined || rule.isMistake(unexpected) ? '' : `. ${IF_EXPECTED}`}`,
    });
  };

  const answer = async (from: string, question: Question & Address): Promise<void> => {
    const reply = (message: Answer): void =>
      transport.send(from, encode({ ...message, to: from, session: question.session, id: question.id }));
    if (handler === undefined) return reply({ kind: 'refused' });
    if (question.kind === 'probe') return reply({ kind: 'answer', body: null });
    const own = handler;
    const handle = (): Promise<JsonValue> | JsonValue => {
      tracer.emit({ type: 'handle', from, request: question.id, body: question.body } satisfies HostEvent);
      return own(question.body, from);
    };
    const verdict = simulated?.judgeRequest(from, 'request');
    try {
      const body = await (verdict === undefined ? handle() : handleUnder(verdict, handle, clock));
      reply({ kind: 'answer', body: body ?? null });
    } catch (error) {
      judgeError(error);
      reply({ kind: 'failed', message: messageOf(error) });
    }
  };

  transport.listen((from, bytes) => {
    if (bytes[0] !== MARK) return ownHandler?.(from, bytes);
    const message = JSON.parse(decoder.decode(bytes.subarray(1))) as (Question | Answer) & Address;
    if (message.to !== node) return;
    if (message.kind === 'request' || message.kind === 'probe') void answer(from, message);
    else if (message.session === session) waiting.get(message.id)?.(message);
  });
  const programTransport: Transport = {
    self: transport.self,
    send: (to, bytes) => transport.send(to, bytes),
    listen(given) {
      ownHandler = given;
    },
    close: () => transport.close(),
  };

  const ask = (to: string, question: Question, timeoutMs: number): Promise<JsonValue> =>
    new Promise((resolve, reject) => {
      const id = ++questions;
      const report = simulated?.work?.requests({ to, level: question.kind === 'request' ? 'request' : 'connection' });
      /** Probes are no requests of the program, and leave no trace. */
      const emit = (event: HostEvent, error?: string): void => {
        if (question.kind === 'request') tracer.emit(event, error);
      };
      const settle = (outcome: Answer | { readonly kind: 'timeout' }): void => {
        timer.cancel();
        waiting.delete(id);
        report?.(outcome.kind === 'answer' ? 'served' : 'failed');
        if (outcome.kind === 'answer') {
          emit({ type: 'answer', from: to, request: id, body: outcome.body });
          resolve(outcome.body);
          return;
        }
        emit({ type: 'request.failed', to, request: id, code: outcome.kind }, 'message' in outcome ? outcome.message : undefined);
        const why = {
          timeout: `${to} did not answer ${node} within ${timeoutMs} ms`,
          refused: `${to} refused a request of ${node}: it does not handle requests (yet)`,
          failed: `${to} failed to handle a request of ${node}: ${'message' in outcome ? outcome.message : ''}`,
        };
        reject(new RequestError(outcome.kind, why[outcome.kind]));
      };
      const timer = clock.after(micros(timeoutMs), () => settle({ kind: 'timeout' }));
      waiting.set(id, settle);
      if (question.kind === 'request') emit({ type: 'request', to, request: id, body: question.body });
      transport.send(to, encode({ ...question, to, session, id }));
    });

  const timeoutOf = (owner: string, options: RequestOptions | undefined, usualMs: number): number => {
    const timeoutMs = options?.timeoutMs ?? usualMs;
    checkOptions(owner, options ?? undefined, REQUEST_OPTIONS);
    if (timeoutMs >= 0) return timeoutMs;
    const wrong = `${owner}: timeoutMs must be a number from 0, not ${String(timeoutMs)}`;
    failRun('options', 'valid options', wrong);
    throw new UsageError(wrong);
  };

  const context: HostContext = {
    ...platform,
    transport: programTransport,
    name: node,
    handle(given) {
      handler = given;
      simulated?.work?.serves();
    },
    request(to, body, options) {
      const timeoutMs = timeoutOf('host.request', options, REQUEST_TIMEOUT_MS);
      if (!hostNames().includes(to)) {
        if (typeof to === 'string') simulated?.names.missed(to);
        return Promise.reject(
          new RequestError('refused', `there is no host '${to}'; those that have been started are ${hostNames().join(', ')}`),
        );
      }
      return ask(to, { kind: 'request', body }, timeoutMs);
    },
    async waitFor(host, options) {
      const timeoutMs = timeoutOf('host.waitFor', options, WAIT_TIMEOUT_MS);
      const giveUp = clock.monotonicMicros() + micros(timeoutMs);
      for (;;) {
        try {
          await ask(host, { kind: 'probe' }, PROBE_TIMEOUT_MS);
          return;
        } catch {
          if (clock.monotonicMicros() >= giveUp)
            throw new RequestError('timeout', `${host} does not handle requests after ${timeoutMs} ms`);
          await clock.sleep(micros(PROBE_EVERY_MS));
        }
      }
    },
    sleep: sleeper(platform),
  };
  return { context, handles: () => handler !== undefined };
}
