/**
 * The steps of `unreliable-peers` in which a model fails. An overflow of its context and an outage look alike. The agent must get past the first,
 * say what it has left out, and lose nothing to the second.
 */
import { type Micros, ServiceError, type ServiceResponse, type Services } from '../../../src/core/ports.js';
import { SECOND } from '../../../src/core/time.js';
import { AgentNode } from '../../../src/kelpie/agents/agent-node.js';
import { type AgentOptions, agentOptions } from '../../../src/kelpie/agents/agent-options.js';
import { AgentService } from '../../../src/kelpie/agents/agent-service.js';
import type { Doubt } from '../../../src/kelpie/agents/agent-state.js';
import type { Turn } from '../../../src/kelpie/agents/conversation.js';
import { askModel } from '../../../src/kelpie/agents/model-step.js';
import { Emitter } from '../../../src/kelpie/emitter.js';
import { fromUtf8, type Json, utf8 } from '../../../src/kelpie/values/json.js';
import type { Step } from '../rig/drill.js';
import type { Rig } from '../rig/rig.js';

type Reply = ServiceResponse | ServiceError;
type Model = (messages: readonly Turn[]) => Reply;

const response = (status: number, body: Json, headers = {}): ServiceResponse => ({ status, headers, body: utf8(JSON.stringify(body)) });
/** Only the status tells this body from an answer. */
const failure = (status: number, headers = {}): ServiceResponse => response(status, { type: 'text', text: 'no' }, headers);
const counting: Model = (messages) => response(200, { type: 'text', text: `${messages.length}` });

const serving = (model: Model): Services => ({
  call({ body }) {
    const reply = model((JSON.parse(fromUtf8(body)) as { readonly messages: readonly Turn[] }).messages);
    return reply instanceof ServiceError ? Promise.reject(reply) : Promise.resolve(reply);
  },
});

/** Eight exchanges, of which two fit. */
const CONVERSATION: readonly Turn[] = Array.from({ length: 15 }, (_, nth) => ({ role: nth % 2 === 0 ? 'user' : 'assistant', content: '' }));
const TURNS_THAT_FIT = 3;

/** The steps that fail before an overflow is overcome, the requests of five steps with that overflow, and those of two steps in an outage. */
type Costs = readonly [failedSteps: number, overflowRequests: number, outageRequests: number];

const KINDS: Readonly<Record<string, { readonly replies: readonly Reply[]; readonly oneTry: Costs; readonly threeTries: Costs }>> = {
  'a rejection': { replies: [400, 413, 422].map((status) => failure(status)), oneTry: [0, 20, 8], threeTries: [0, 20, 8] },
  'an error that may pass': { replies: [500, 503].map((status) => failure(status)), oneTry: [1, 17, 5], threeTries: [1, 21, 9] },
  'a rate limit that does not pass': { replies: [failure(429)], oneTry: [1, 21, 5], threeTries: [1, 25, 9] },
  'another status': { replies: [failure(300), failure(403)], oneTry: [1, 17, 5], threeTries: [1, 17, 5] },
  'no completion': {
    replies: [response(200, 'nonsense'), response(200, { type: 'other', text: '' })],
    oneTry: [1, 17, 5],
    threeTries: [1, 17, 5],
  },
};

/** None of them says that a conversation is too long. */
const DELAYS: readonly Reply[] = [
  ...['1', '3600'].map((seconds) => failure(429, { 'retry-after': seconds })),
  ...[408, 504, 524].map((status) => failure(status)),
  new ServiceError('timeout', 'no response came'),
  new ServiceError('reset', 'the connection was reset'),
];

/** The model steps of one agent, without its actor. Each asks about the same conversation. */
class Steps {
  requests = 0;
  readonly #rig: Rig;
  readonly #options: AgentOptions;
  /** Of the latest step. */
  error = '';
  #doubt: Doubt | undefined;

  constructor(rig: Rig, peerTries: number, others: Partial<AgentOptions> = {}) {
    this.#rig = rig;
    this.#options = agentOptions({ peerTries, ...others });
  }

  /** Returns the answer or `failed`, and the warning without the words of the provider. */
  async next(model: Model, messages = CONVERSATION): Promise<readonly string[]> {
    const { clock, random } = this.#rig.platform;
    const services = serving((sent) => {
      this.requests += 1;
      return model(sent);
    });
    const emitter = new Emitter({ emit: () => undefined, count: () => undefined });
    const about = { actor: 'agent:a', key: 'model', idempotencyKey: 'k', options: this.#options };
    const access = { ...about, services, clock, random, emitter, wait: (micros: Micros) => clock.sleep(micros) };
    const outcome = await askModel(access, { messages, tools: [], ...(this.#doubt && { doubt: this.#doubt }) });
    this.#doubt = outcome.doubt;
    this.error = outcome.kind === 'failed' ? outcome.message : '';
    return [outcome.kind === 'text' ? outcome.text : outcome.kind, ...(outcome.warning?.message.split(', which').slice(0, 1) ?? [])];
  }

  async several(count: number, model: Model): Promise<readonly (readonly string[])[]> {
    const ends = [];
    while (ends.length < count) ends.push(await this.next(model));
    return ends;
  }
}

const SHORTENED = [`${TURNS_THAT_FIT}`, `the model did not see the oldest ${CONVERSATION.length - TURNS_THAT_FIT} turns`];
const WHOLE = [`${CONVERSATION.length}`];

const overflowing =
  (reply: Reply, turnsMax = TURNS_THAT_FIT): Model =>
  (messages) =>
    messages.length > turnsMax ? reply : counting(messages);

async function expectCosts(rig: Rig, what: string, reply: Reply, peerTries: number, costs: Costs): Promise<void> {
  const overflow = new Steps(rig, peerTries);
  const outage = new Steps(rig, peerTries);
  const [ends] = await Promise.all([overflow.several(5, overflowing(reply)), outage.several(2, () => reply)]);
  const failed = ends.findIndex(([answer]) => answer !== 'failed');
  rig.expect(`the costs of ${what}`, [failed, overflow.requests, outage.requests], costs);
  rig.expect(
    `the steps after an overflow with ${what}`,
    ends.slice(failed),
    ends.slice(failed).map(() => SHORTENED),
  );
  for (const steps of [overflow, outage]) {
    rig.expect(`a step after the end of ${what}`, await steps.next(counting), WHOLE);
    steps.requests = 0;
    rig.expect('the next one, and its requests', [await steps.next(counting), steps.requests], [WHOLE, 1]);
  }
}

const failingModels: Step = async (rig) => {
  const works = Object.entries(KINDS).flatMap(([kind, { replies, oneTry, threeTries }]) =>
    replies.flatMap((reply) => [
      expectCosts(rig, kind, reply, 1, oneTry),
      expectCosts(rig, `${kind} in three tries`, reply, 3, threeTries),
    ]),
  );
  await Promise.all(works);
};

/** Only long requests are delayed. The agent keeps its history, and its error names the setting that helps. */
const delayedModels: Step = async (rig) => {
  const delayed = async (reply: Reply): Promise<void> => {
    const steps = new Steps(rig, 2);
    const ends = (await steps.several(4, overflowing(reply))).flat();
    rig.expect('four delayed steps', [ends, steps.error.includes('agents.conversationBytesMax')], [Array(4).fill('failed'), true]);
    rig.expect('the step after them', await steps.next(counting), WHOLE);
  };
  await Promise.all(DELAYS.map(delayed));
  const steps = new Steps(rig, 1);
  const untilMicros = rig.now + 50 * SECOND;
  const quota: Model = (messages) => (rig.now < untilMicros ? overflowing(failure(429)) : counting)(messages);
  rig.expect('two steps while the rest of a quota suffices only for short requests', await steps.several(2, quota), [['failed'], WHOLE]);
  for (const reply of [failure(403), failure(504)]) await steps.next(overflowing(reply));
  rig.expect('a second refusal, with a timeout between the two', await steps.next(overflowing(failure(403))), SHORTENED);
};

const declaredSize: Step = async (rig) => {
  const turns = CONVERSATION.map((turn) => ({ ...turn, content: 'x'.repeat(150) }));
  const steps = new Steps(rig, 1, { conversationBytesMax: 1_000 });
  const expected = [['5', 'the model did not see the oldest 10 turns'], 1];
  rig.expect('a step with room for five turns, and its requests', [await steps.next(counting, turns), steps.requests], expected);
};

/** A shorter request helps neither without a connection nor after a part of an answer. After an empty answer, the first step tries one shorter request. */
const hopelessModels: Step = async (rig) => {
  const cut = (text: string): Reply => response(200, { type: 'cut', text, reason: 'length' });
  const rows = [
    [new ServiceError('refused', 'nobody listens'), [1, 2]],
    [cut('Well'), [1, 2]],
    [cut(''), [2, 6]],
  ] as const;
  for (const [reply, requests] of rows) {
    const steps = new Steps(rig, 1);
    await steps.next(() => reply);
    const first = steps.requests;
    await steps.next(() => reply);
    rig.expect('the requests of one step, and of two', [first, steps.requests], requests);
  }
  const [answer = null] = await new Steps(rig, 1).next(overflowing(cut(''), 7));
  rig.expect('the turns that leave room for an answer', answer, '7');
};

const longResult: Step = async (rig) => {
  const result: Turn = { role: 'tool', content: 'x'.repeat(4_000) };
  const model: Model = (messages) => (messages.some(({ content }) => content.length > 3_000) ? failure(413) : counting(messages));
  const ends = [];
  for (const turns of [1, 3]) ends.push(await new Steps(rig, 1).next(model, [...CONVERSATION.slice(0, turns), result]));
  rig.expect('the warnings about a long result', ends, [
    ['2', 'the model did not see the ends of long results'],
    ['2', 'the model did not see the oldest 2 turns and the ends of long results'],
  ]);
};

/** The agent keeps its doubt from one message to the next, and the sender gets the warning. */
const wholeAgent: Step = async (rig) => {
  const agents: AgentNode[] = [];
  await rig.start(['n1'], {
    platform(given) {
      const platform = { ...given, services: serving(overflowing(failure(503), 3)) };
      agents.push(new AgentNode(platform, { peerTries: 1 }));
      return platform;
    },
    actors: () => agents.flatMap(({ actors }) => actors),
    services: () => agents,
  });
  const service = new AgentService(rig.client, rig.platform.clock);
  await service.create('a', { name: 'A' });
  const ends = [];
  for (const text of ['1', '2', '3']) {
    const sent = await service.sendMessage('a', text);
    ends.push(sent.kind === 'ok' ? [sent.result.status, sent.result.warning?.code ?? null] : sent.kind);
  }
  rig.expect('the messages of an agent whose second is too long', ends, [
    ['done', null],
    ['failed', null],
    ['done', 'conversation-shortened'],
  ]);
};

export const MODEL_STEPS: Readonly<Record<string, Step>> = {
  'failing models': failingModels,
  'delayed models': delayedModels,
  'declared size': declaredSize,
  'hopeless models': hopelessModels,
  'long result': longResult,
  'whole agent': wholeAgent,
};
