/**
 * Peers respond from a script: with errors of every kind, with nonsense, without knowing the request, or not at all. Every layer that repeats a call must
 * go on exactly while that may help, and report an indeterminate result exactly if some attempt may have taken effect.
 */
import { type NodeId, PortError } from '../../src/core/ports.js';
import { INVOKE } from '../../src/kelpie/calls/call-messages.js';
import { LocalCaller } from '../../src/kelpie/calls/local-caller.js';
import { ADMIN } from '../../src/kelpie/migration/messages.js';
import { registryKeys } from '../../src/kelpie/storage/keys.js';
import { nodeRecord } from '../../src/kelpie/storage/records.js';
import { isRetriable, type KelpieErrorCode } from '../../src/kelpie/values/errors.js';
import { actorRef } from '../../src/kelpie/values/ids.js';
import type { Json } from '../../src/kelpie/values/json.js';
import { add, cell } from './rig/cells.js';
import { breaking, drill, type Step } from './rig/drill.js';
import type { Fields } from './rig/raw-peer.js';
import { MOMENT_MICROS, outcomeOf, type Rig, settled } from './rig/rig.js';
import { Migrations } from '../../src/kelpie/migration/migrations.js';
import { MODEL_STEPS } from './unreliable-peers/long-conversations.js';

const PEERS = ['p1', 'p2'];
const REMOTE = actorRef('remote', 'a');
const SCRIPTS = 8;

type Response =
  | { readonly kind: 'ok' | 'silence' | 'no-type' }
  | { readonly kind: 'malformed'; readonly body: Json }
  | { readonly kind: 'error'; readonly code: KelpieErrorCode; readonly unsure: boolean; readonly unserved?: true };

const MALFORMED: readonly Json[] = [
  null,
  'text',
  { ok: false, error: null },
  { error: { code: 'not-found', message: '' } },
  { ok: false, error: { code: 'unheard-of', message: '' } },
  { ok: false, error: { code: 7, message: '' } },
  { ok: false, error: { code: 'not-found' } },
];

function drawScript({ random }: Rig): readonly Response[] {
  const error = (codes: readonly KelpieErrorCode[]): Response => ({ kind: 'error', code: random.pick(codes), unsure: random.chance(1, 3) });
  const passing = (): Response => {
    if (random.chance(1, 6)) return { kind: 'silence' };
    return random.chance(1, 4)
      ? { kind: 'malformed', body: random.pick(MALFORMED) }
      : error(['not-owner', 'shutting-down', 'timeout', 'overloaded']);
  };
  const unserved = { kind: 'error', code: 'node-unavailable', unsure: false, unserved: true } as const;
  const last = random.pick([{ kind: 'ok' } as const, unserved, error(['not-found']), error(['actor-error'])]);
  return [...Array.from({ length: random.int(3) }, passing), last];
}

const INVENTED_ERRORS = {
  'errors-tell-the-truth': 'peers respond with errors that have no cause',
  'doubt-has-a-cause': 'peers call any error indeterminate',
};

class Peers {
  script: Response[] = [];
  requests: { readonly peer: NodeId; readonly body: Fields }[] = [];

  async start(rig: Rig): Promise<this> {
    for (const peer of PEERS) {
      await rig.startPeer(peer, (rpc) => {
        for (const kind of [INVOKE, ADMIN]) rpc.handle(kind, (body) => this.#respond(peer, kind, body as Fields));
      });
      // Nodes of early releases store neither a sign of life nor their types of actors.
      await rig.store.set(
        registryKeys.node(peer),
        nodeRecord.encode({ node: peer, life: 1, boot: peer, status: 'active', capacity: 99, count: 0 }),
      );
    }
    return this;
  }

  play(script: readonly Response[]): void {
    this.script = [...script];
    this.requests = [];
  }

  #respond(peer: NodeId, kind: string, body: Fields): Json | undefined {
    this.requests.push({ peer, body });
    const response = this.script.shift() ?? { kind: 'ok' };
    switch (response.kind) {
      case 'ok':
        return { ok: true };
      case 'silence':
        return undefined;
      case 'malformed':
        return response.body;
      case 'no-type':
        return { ok: false, error: { code: 'not-found', message: `there are no actors in namespace remote on node ${peer}` } };
      case 'error': {
        const { kind: _, ...error } = { ...response, message: 'as the script says' };
        return kind === ADMIN ? { ok: false, ...error } : { ok: false, error };
      }
    }
  }
}

/** The outcome that the responses allow, and how many of them it takes. */
function predicted(script: readonly Response[], endsAt: (response: Response, isUnsure: boolean) => boolean): readonly Json[] {
  let isUnsure = false;
  for (const [nth, response] of script.entries()) {
    if (response.kind === 'ok') return [null, nth + 1];
    isUnsure ||= response.kind !== 'error' || response.unsure;
    if (response.kind === 'error' && endsAt(response, isUnsure)) return [`${isUnsure ? 'unknown' : 'error'} ${response.code}`, nth + 1];
  }
  return [null, script.length + 1];
}

const isFinal = (response: Response): boolean => response.kind === 'error' && (!isRetriable(response.code) || response.unserved === true);

async function playScripts(rig: Rig, peers: Peers, call: () => Promise<Json>, endsAt = isFinal): Promise<void> {
  for (let nth = 0; nth < SCRIPTS; nth++) {
    const script = drawScript(rig);
    peers.play(script);
    const outcome = await call();
    const bodies = peers.requests.map(({ body }) => body);
    rig.expect(['the outcome and the attempts', `after ${JSON.stringify(script)}`], [outcome, bodies.length], predicted(script, endsAt));
    rig.expect('the ids of the attempts', new Set(bodies.map(({ request }) => request)).size, 1);
    // A node that is not the owner has run nothing, so the next attempt need not look for a result.
    const firstTried = script.findIndex((response) => response.kind !== 'error' || response.code !== 'not-owner' || response.unsure);
    const marks = bodies.map(({ mayRepeat, isRetry }) => [mayRepeat === true, isRetry === true]);
    rig.expect('whether the first attempt is marked as a repeat', marks[0] ?? [], [false, false]);
    rig.expect(
      'the later attempts that are not marked as repeats',
      marks.slice(firstTried + 1).filter((both) => both.includes(false)),
      [],
    );
  }
}

const ofClient: Step = breaking(INVENTED_ERRORS, async (rig) => {
  const peers = await new Peers().start(rig);
  rig.entries = PEERS;
  await playScripts(rig, peers, async () => outcomeOf(await rig.client.invoke(REMOTE, 'any', null)));
  for (const code of ['overloaded', 'shutting-down'] as const) {
    peers.play([{ kind: 'error', code, unsure: false }]);
    await rig.client.invoke(REMOTE, 'any', null, { requestId: code });
    rig.expect(
      `the nodes that a call tries after ${code}`,
      new Set(peers.requests.map(({ peer }) => peer)).size,
      code === 'overloaded' ? 1 : 2,
    );
    rig.expect(
      'the marks of a chosen id',
      peers.requests.map(({ body }) => body['chosenId'] === true && body['mayRepeat'] === true),
      [true, true],
    );
  }
});

const ofNode: Step = breaking(INVENTED_ERRORS, async (rig) => {
  const peers = await new Peers().start(rig);
  await rig.start(['n1']);
  const call = (): Promise<Json> => rig.on('n1', () => new LocalCaller(rig.access('n1')).invoke(REMOTE, 'any', null).then(outcomeOf));
  // The program of a node should slow down at once.
  await playScripts(rig, peers, call, (response) => isFinal(response) || (response.kind === 'error' && response.code === 'overloaded'));
});

const ofActor: Step = breaking(INVENTED_ERRORS, async (rig) => {
  const peers = await new Peers().start(rig);
  await rig.start(['n1']);
  await playScripts(rig, peers, () => rig.attempt('n1', cell('a'), (ctx) => settled(() => ctx.call(REMOTE, 'any', null))));
});

const ofOperator: Step = async (rig) => {
  const peers = await new Peers().start(rig);
  rig.entries = PEERS;
  for (let nth = 0; nth < SCRIPTS; nth++) {
    const script = drawScript(rig).filter(({ kind }) => kind !== 'malformed');
    peers.play(script);
    const outcome = outcomeOf(await rig.client.migrate(REMOTE, 'n2'));
    const expected = predicted(script, (response, isUnsure) => !isUnsure || (response.kind === 'error' && !isRetriable(response.code)));
    rig.expect(['the outcome and the attempts of a move', `after ${JSON.stringify(script)}`], [outcome, peers.requests.length], expected);
    const marks = peers.requests.map(({ body }) => body['again'] === true);
    rig.expect(
      'the orders that are marked as repeats',
      marks,
      marks.map((_, at) => at > 0),
    );
  }
  peers.play([{ kind: 'malformed', body: rig.random.pick(MALFORMED) }]);
  rig.expect('a move with a malformed response', outcomeOf(await rig.client.migrate(REMOTE, 'n2')), 'error node-unavailable');
};

const withoutType: Step = async (rig) => {
  const peers = await new Peers().start(rig);
  await rig.start(['n1'], { config: { nodeListMicros: 0 } });
  rig.entries = PEERS;
  const refusal = { kind: 'no-type' } as const;
  const expectCall = async (
    what: string,
    script: readonly Response[],
    call: () => Promise<Json>,
    expected: readonly Json[],
  ): Promise<void> => {
    peers.play(script);
    const outcome = await call();
    rig.expect(
      `the outcome and the nodes tried ${what}`,
      [outcome, peers.requests.length, new Set(peers.requests.map(({ peer }) => peer)).size],
      expected,
    );
  };
  const byClient = async (): Promise<Json> => outcomeOf(await rig.client.invoke(REMOTE, 'any', null));
  const byNode = (): Promise<Json> => rig.on('n1', () => settled(() => rig.node('n1').invoke(REMOTE, 'any', null)));
  await expectCall('by a client, if one node lacks the type', [refusal], byClient, [null, 2, 2]);
  await expectCall('by a client, if all lack it', [refusal, refusal], byClient, ['error node-unavailable', 2, 2]);
  await expectCall('by a node, if one lacks it', [refusal], byNode, [null, 2, 2]);
  await expectCall('by a node, if the other lacks it too', [refusal], byNode, ['error node-unavailable', 1, 1]);
  await rig.store.set(
    registryKeys.node('p1'),
    nodeRecord.encode({ node: 'p1', life: 2, boot: 'new', status: 'active', capacity: 99, count: 0 }),
  );
  await expectCall('by a node, after one has restarted', [], byNode, [null, 1, 1]);
};

/** A message that was never sent has had no effect. */
const unsendable: Step = async (rig) => {
  await rig.start(['n1', 'n2'], { services: () => [new Migrations()] });
  const actor = cell('a');
  await rig.attempt('n2', actor, add);
  const error = rig.random.pick([new PortError('too-large', 'the message is too large'), new RangeError('Invalid string length')]);
  rig.wires.drops = ({ kind }) => {
    if (kind !== 'reply') throw error;
    return false;
  };
  const outcomes = [
    await rig.call(actor, add, { deadlineMicros: MOMENT_MICROS }),
    await rig.attempt('n1', actor, add),
    outcomeOf(await rig.client.migrate(actor, 'n1', { deadlineMicros: MOMENT_MICROS })),
  ];
  rig.expect('a call, a forward and a move that cannot be sent', [...new Set(outcomes)], ['error node-unavailable']);
  rig.wires.drops = undefined;
  rig.expect('the next call', await rig.call(actor, add), 2);
};

/** A node passes on what its peer has said about the error. */
const throughNode: Step = breaking(INVENTED_ERRORS, async (rig) => {
  const peers = await new Peers().start(rig);
  await rig.start(['n1']);
  const errors = [
    [{ code: 'node-unavailable', unsure: false, unserved: true }, 'error node-unavailable'],
    [{ code: 'not-found', unsure: true }, 'unknown not-found'],
  ] as const;
  for (const [error, outcome] of errors) {
    peers.play([{ kind: 'error', ...error }]);
    const seen = outcomeOf(await rig.client.invoke(REMOTE, 'any', null, { requestId: error.code }));
    const marks = peers.requests.map(({ body }) => body['chosenId'] === true);
    rig.expect('a forwarded error, and whether each attempt has a chosen id', [seen, marks], [outcome, [true]]);
  }
});

export const unreliablePeers = drill({
  id: 'unreliable-peers',
  summary: 'Peers respond with errors, nonsense or silence, and each caller repeats and reports its call as those responses allow',
  steps: {
    'of a client': ofClient,
    'of a node': ofNode,
    'of an actor': ofActor,
    'of an operator': ofOperator,
    'without the type': withoutType,
    'through a node': throughNode,
    unsendable,
    ...MODEL_STEPS,
  },
});
