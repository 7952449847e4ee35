/**
 * The reference model of agents, sandboxes and counters. One client at a time uses each target, and repeats each request under its key until
 * the answer is final. So every answer follows from the requests before it, and from what the services have responded.
 */
import type { TraceValue } from '../../../src/core/ports.js';
import { canonical } from '../../../src/core/trace.js';
import { type Agent, changed, newAgent } from './agent-model.js';
import { futuresOf, isAnswer, plainTurn, requestOf, started, stepOf, UNSEEN_FAILURE } from './conversation.js';
import { type Mismatch, mismatchOf } from './difference.js';
import { type PeerRequest, type PeerResponse, stepNameOf } from './request-events.js';
import { type Answer, COMMANDS, type Fields, isFields, LONG_TEXT, named, PROFILES, type Request } from './request.js';
import { type Files, run } from './sandbox-model.js';
import { hasEarlierExchanges, isShortenedKey, mismatchOfShortened, REJECTIONS } from './shortening.js';

type Asking<Action extends Request['action']> = Request & { readonly action: Action };
type Change = Asking<'create' | 'update' | 'delete' | 'send'>;

/** After these, even a tool that is not repeatable is called again. */
const WITHOUT_EFFECT: readonly string[] = ['refused', 'status-429'];

const NOT_FOUND: Answer = { refused: 'not-found' };
const stampOf = ({ id, incarnation, version }: Agent): Answer => ({ result: { id, incarnation, version } });

function viewOf({ id, incarnation, version, name, system, tools, agents, blocks, messages }: Agent): Answer {
  const pending = messages.filter(({ end }) => end === undefined).length;
  return { result: { id, incarnation, version, name, system, tools, ...(agents.length > 0 && { agents }), blocks, pending } };
}

function endOf(agent: Agent, { incarnation, message, turnsAfter }: Asking<'read'>): Answer {
  const found = agent.incarnation === incarnation ? agent.messages[message - 1] : undefined;
  if (found === undefined) return NOT_FOUND;
  if (found.end === undefined) return { result: { message, status: 'accepted' } };
  const { answer, error, iterations, isShortened, turns: range } = found.end;
  const turns = agent.turns.map((said, at) => ({ turn: at + 1, ...said })).slice(Math.max(range[0], turnsAfter), range[1]);
  const warning = isShortened ? { warning: 'conversation-shortened' } : {};
  return { result: { message, status: error === null ? 'done' : 'failed', answer, error, iterations, turns, ...warning } };
}

/** Leaves the words of errors out. */
function plainAnswer(answer: Answer): Answer {
  if (!('result' in answer) || !isFields(answer.result)) return answer;
  const { message, error, warning, turns, ...rest } = answer.result;
  if (rest['kind'] === 'failed') return { result: rest };
  if (!Array.isArray(turns)) return answer;
  const said = (turns as readonly Fields[]).map(plainTurn);
  const warned = isFields(warning) ? { warning: warning['code'] ?? null } : {};
  return { result: { message: message ?? null, ...rest, ...warned, error: isFields(error) ? (error['code'] ?? null) : null, turns: said } };
}

export class ReferenceModel {
  /** For each agent that exists, all that it may be now. They differ only in how its messages have gone. */
  readonly #agents = new Map<string, readonly Agent[]>();
  readonly #incarnations = new Set<string>();
  readonly #files = new Map<string, Files>();
  readonly #sums = new Map<string, number>();
  /** By target and key: the request that has taken effect under it. */
  readonly #keys = new Map<string, { readonly request: string; readonly answer: Answer }>();
  /** By target. A message has its answer at once, since the agent may begin before its sender hears of it. */
  readonly #open = new Map<string, { readonly request: Request; readonly expected: Answer | undefined }>();
  /** By step. */
  readonly #requests = new Map<string, PeerRequest>();
  /** Agents for which a request to the model has brought no answer. */
  readonly #unanswered = new Set<string>();
  /** Idempotency keys of requests with earlier exchanges. Their rejection must not end the message. */
  readonly #shortenable = new Set<string>();
  /** The first request of a step may be so late that the step has been given up. These are the agents that may have been at it. */
  readonly #passed = new Map<string, Set<Agent>>();
  readonly #responses = new Map<string, PeerResponse[]>();
  /** Steps of tools that are not repeatable, whose latest request may have had its effect. */
  readonly #spent = new Set<string>();
  readonly #isOverHttp: boolean;

  /**
   * @param isOverHttp whether clients use the HTTP API of deployed nodes. The services then report the traffic of agents, and do not know which
   * requests have failed. A sender also waits for its message.
   */
  constructor(isOverHttp: boolean) {
    this.#isOverHttp = isOverHttp;
  }

  begin(request: Request): void {
    this.#open.set(request.target, { request, expected: request.action === 'send' ? this.#expected(request, undefined) : undefined });
  }

  end(target: string, given: Answer): Mismatch | undefined {
    const open = this.#open.get(target);
    if (open === undefined) throw new RangeError(`${target} has an answer without a request`);
    const { request } = open;
    const answer = plainAnswer(given);
    const what = `the answer of ${target} to ${request.action}`;
    if (this.#agents.has(target) && (request.action === 'get' || request.action === 'read')) {
      const expected = (agent: Agent): Answer => (request.action === 'read' ? endOf(agent, request) : viewOf(agent));
      return this.#narrow(target, this.#futuresOf(target), (agent) => mismatchOf(what, expected(agent), answer));
    }
    if (this.#isOverHttp && this.#wentWithItsAgent(target, open.expected) && canonical(answer) === canonical(NOT_FOUND)) return undefined;
    return mismatchOf(what, open.expected ?? this.#expected(request, answer), answer);
  }

  /** An agent asks a service. `body` has gone through `plainRequest`. */
  asks(keyed: PeerRequest): Mismatch | undefined {
    const { step: key, ...request } = keyed;
    const step = stepNameOf(key);
    if (request.service === 'model' && hasEarlierExchanges(request.body)) this.#shortenable.add(key);
    const [id = ''] = step.split('/');
    const what = `the request of ${id} to the service ${request.service}`;
    // A node may repeat a step long after another has finished it.
    const first = this.#requests.get(step);
    if (this.#spent.has(step)) {
      return { expected: `${id} calls the tool of step ${step} once, since it is not repeatable`, seen: 'it calls the tool again' };
    }
    const futures = first === undefined ? this.#futuresOf(id) : [];
    const tools = [...(this.#passed.get(step) ?? [])].map(({ work }) => work?.tool);
    if (tools.length > 0 && tools.every((tool) => tool?.isRepeatable === false)) this.#spent.add(step);
    const isShortened = isShortenedKey(key) && (this.#isOverHttp || this.#unanswered.has(id));
    if (first !== undefined && isShortened) return mismatchOfShortened(what, first.body, request.body);
    if (first !== undefined) return mismatchOf(`${what}, like the first one of its step,`, first, keyed);
    if (!isShortened) this.#requests.set(step, keyed);
    const mismatch = (agent: Agent): Mismatch | undefined =>
      isShortened ? mismatchOfShortened(what, requestOf(agent).body, request.body) : mismatchOf(what, requestOf(agent), request);
    const waiting = futures.filter((agent) => stepOf(agent) === step);
    if (waiting.length > 0) return this.#narrow(id, waiting, mismatch);
    const late = [...(this.#passed.get(step) ?? [])].map(mismatch);
    if (late.length > 0) return late.includes(undefined) ? undefined : late[0];
    const next = futures.map(stepOf).findLast((one) => one !== undefined);
    return {
      expected: `${id} ${next === undefined ? 'has no work' : `is at step ${next}`}`,
      seen: `it asks the service ${request.service} for step ${step}`,
    };
  }

  responds(response: PeerResponse): void {
    const { step: key, outcome, body } = response;
    const step = stepNameOf(key);
    const isOfModel = (this.#requests.get(step)?.service ?? 'model') === 'model';
    if (isOfModel && !(outcome.startsWith('status-2') && isFields(body) && isAnswer(body))) this.#unanswered.add(step.split('/')[0] ?? '');
    if (REJECTIONS.includes(outcome) && this.#shortenable.has(key)) return;
    if (WITHOUT_EFFECT.includes(outcome)) this.#spent.delete(step);
    const known = this.#responses.getOrInsertComputed(step, () => []);
    if (!known.some((one) => canonical(one) === canonical(response))) known.push(response);
  }

  /** A repeated request may name a message of an agent that has been deleted since. Its key is kept, and its response is not. */
  #wentWithItsAgent(target: string, accepted: Answer | undefined): boolean {
    if (accepted === undefined || !('result' in accepted) || !isFields(accepted.result)) return false;
    return accepted.result['incarnation'] !== this.#agents.get(target)?.[0]?.incarnation;
  }

  #futuresOf(id: string): Agent[] {
    const responsesTo = (step: string): readonly PeerResponse[] => [
      ...(this.#responses.get(step) ?? []),
      ...(this.#isOverHttp ? [{ step, outcome: UNSEEN_FAILURE, body: null }] : []),
    ];
    const futures = (this.#agents.get(id) ?? []).flatMap((agent) => futuresOf(agent, responsesTo));
    for (const agent of futures) this.#passed.getOrInsertComputed(stepOf(agent) ?? '', () => new Set<Agent>()).add(agent);
    return futures;
  }

  /** Keeps those that fit. If none does, the one that has said most explains why. */
  #narrow(id: string, agents: readonly Agent[], mismatch: (agent: Agent) => Mismatch | undefined): Mismatch | undefined {
    const fitting = agents.filter((agent) => mismatch(agent) === undefined);
    if (fitting.length === 0) return mismatch(agents.reduce((best, agent) => (agent.turns.length > best.turns.length ? agent : best)));
    this.#agents.set(id, [...new Map(fitting.map((agent) => [JSON.stringify(agent), agent])).values()]);
    return undefined;
  }

  #expected(request: Request, seen: Answer | undefined): Answer {
    const { target, key } = request;
    if (request.action === 'get' || request.action === 'read') return NOT_FOUND;
    if (request.action === 'list') return this.#page(request);
    if (request.action === 'load') return { result: { openRequests: 0 } };
    const first = this.#keys.get(`${target} ${key}`);
    if (first !== undefined) return first.request === canonical(request) ? first.answer : { refused: 'idempotency-mismatch' };
    const answer = this.#apply(request, seen);
    if ('result' in answer) this.#keys.set(`${target} ${key}`, { request: canonical(request), answer });
    return answer;
  }

  #page({ after, limit }: Asking<'list'>): Answer {
    if (limit < 1) return { refused: 'invalid-argument' };
    const later = [...this.#agents.keys()].sort().filter((id) => after === null || id > after);
    return { result: { agents: later.slice(0, limit), after: later.length > limit ? (later[limit - 1] ?? null) : null } };
  }

  #apply(request: Request, seen: Answer | undefined): Answer {
    const { target } = request;
    switch (request.action) {
      case 'add':
        this.#sums.set(target, (this.#sums.get(target) ?? 0) + request.amount);
        return { result: this.#sums.get(target) ?? 0 };
      case 'run': {
        const [files, answer] = run(this.#files.get(target) ?? {}, named(COMMANDS, request.command));
        this.#files.set(target, files);
        return answer;
      }
      case 'erase':
        this.#files.delete(target);
        return { result: null };
      case 'suspend':
        return { result: null };
      default:
        return this.#change(request as Change, seen); // the other actions change nothing
    }
  }

  #change(request: Change, seen: Answer | undefined): Answer {
    const { target } = request;
    const before = this.#agents.get(target);
    if (request.action === 'create' && before !== undefined) return { refused: 'already-exists' };
    const agents = request.action === 'create' ? [newAgent(target, this.#newIncarnation(seen))] : (before ?? []);
    const [agent] = agents;
    if (agent === undefined) return NOT_FOUND;
    if (request.action === 'delete') {
      // Its steps may still reach their services.
      this.#futuresOf(target);
      this.#agents.delete(target);
      return stampOf(agent);
    }
    if (request.action === 'send') {
      if (request.text === LONG_TEXT) return { refused: 'too-large' };
      const { text } = request;
      this.#agents.set(
        target,
        agents.map((one) => started({ ...one, messages: [...one.messages, { text }] })),
      );
      return { result: { incarnation: agent.incarnation, message: agent.messages.length + 1 } };
    }
    const [profile, refused] = named(PROFILES, request.profile);
    if (request.action === 'create' && profile.name === undefined) return { refused: 'invalid-argument' };
    if (refused !== undefined) return { refused };
    this.#agents.set(
      target,
      agents.map((one) => changed(one, profile)),
    );
    return stampOf(changed(agent, profile));
  }

  /** The runtime chooses it, but never twice. */
  #newIncarnation(seen: Answer | undefined): string {
    const chosen: TraceValue | undefined =
      seen !== undefined && 'result' in seen && isFields(seen.result) ? seen.result['incarnation'] : undefined;
    if (typeof chosen !== 'string' || this.#incarnations.has(chosen)) return 'a new one';
    this.#incarnations.add(chosen);
    return chosen;
  }
}
