/** Draws the requests of generated clients: every operation, with wrong input, failing commands and keys that were used before. */
import { COMMANDS, LONG_TEXT, PROFILES, type Request } from '../../../invariants/clients/requests/request.js';
import type { Micros, Random } from '../../../src/core/ports.js';
import type { Operation } from '../../../src/core/run.js';
import { SECOND } from '../../../src/core/time.js';
import { drawBurstMoments } from '../workloads/draw-operations.js';

/**
 * A refused request may run again later, since nothing is stored of it. So each agent has a role in which that changes nothing: one always
 * exists, one never, and the client of the third sends it only what it does not refuse for being there or not.
 */
export const KEPT = 'kept';
const ABSENT = 'absent';
export const RENEWED = 'renewed';

export interface Surface {
  /** Actors besides the agents, with what they can do. */
  readonly others: 'sandboxes' | 'counters';
  readonly requests: readonly [min: number, max: number];
}

export const OTHERS = ['one', 'two'];
export const CLIENTS = 2;
const CLIENT_OF: Readonly<Record<string, number>> = { [KEPT]: 1, one: 1, two: 1, [RENEWED]: 2, [ABSENT]: 2 };

/** `waits`: the client reads the end of its messages before its next message or deletion. It always does before other requests. */
export type RequestOperation = Operation & { readonly kind: Request['action']; readonly request: Request; readonly waits: boolean };

const LABELS = ['persona', 'persona', 'plan', 'Plan', 'new', ''];
const WORDS = ['Red fox', 'red HEN', 'blue fox', 'Öl $& "fox"', ''];
export const KEYS = ['a', 'a/b', 'a', 'A', ''];

const USES: Readonly<Record<string, (random: Random) => object>> = {
  memory_set: (random) => ({ label: random.pick(LABELS), text: random.pick([...WORDS, 7]) }),
  memory_append: (random) => ({ label: random.pick(LABELS), text: random.pick(WORDS) }),
  archival_insert: (random) => ({ text: random.pick(WORDS) }),
  archival_search: (random) => ({ query: random.pick(['FOX', 'fox red', 'öl', 'r.d', 'wolf', '', null]) }),
  working_set: (random) => ({
    key: random.pick(KEYS),
    ...random.pick([{}, { ttlMicros: 0 }, { ttlMicros: 1e15 }]),
    value: random.pick([5, 0, false, '', 'text', [{}]]),
  }),
  working_get: (random) => ({ key: random.pick(KEYS) }),
  working_count: (random) => ({ by: random.pick([1, -1, 0, -3, 0.5]), key: random.pick(KEYS) }),
  http_put: (random) => ({ key: random.pick(['a', 4]), value: random.int(9) }),
  http_get: (random) => ({ key: random.pick(KEYS) }),
  http_delete: (random) => ({ key: random.pick(KEYS) }),
  pause_heartbeats: (random) => ({ seconds: random.pick([1, 0]) }),
  ask_agent: () => ({ agent: ABSENT, text: 'hello' }),
  echo: (random) => ({ say: random.pick(WORDS) }),
  add: (random) => random.pick([{ a: 1, b: 2 }, { a: 1 }, { a: 1, b: 'two' }]),
  count: () => ({ name: 'c' }),
  fail: () => ({}),
  note: (random) => ({ n: random.int(9) }),
  crash: () => ({}),
};

/** Tools that show each other's effects. Many passages exceed what a search returns. */
const FAMILIES: readonly (readonly string[])[] = [
  ['memory_set', 'memory_append'],
  ['archival_insert', 'archival_insert', 'archival_insert', 'archival_search'],
  ['working_set', 'working_get', 'working_count'],
  ['http_put', 'http_get', 'http_delete'],
  ['echo', 'add', 'count', 'fail'],
  ['note', 'note', 'crash'],
  ['pause_heartbeats', 'ask_agent'],
];

/** The simulated model calls the tools that a message names. Five are more than a message may have. */
function drawText(random: Random, tools: readonly string[], nth: number): string {
  if (random.chance(1, 20)) return LONG_TEXT;
  const uses = Array.from({ length: random.pick([0, 1, 2, 3, 4, 5]) }, () => random.pick(tools));
  return [`message ${nth}`, ...uses.map((name) => `use ${name} ${JSON.stringify(USES[name]?.(random))}`)].join('\n');
}

/** What one seed draws from. A few tools meet each other more often than all do. Each has `count`, which must not be repeated. */
interface Swarm {
  readonly tools: readonly string[];
  readonly profiles: readonly string[];
  readonly others: Surface['others'];
}

function drawRequest(random: Random, { tools, profiles, others }: Swarm, target: string, key: string, nth: number): Request {
  const to = { target, key };
  if (OTHERS.includes(target)) {
    if (others === 'counters') return { ...to, action: 'add', amount: random.between(1, 9) };
    if (random.chance(1, 5)) return { ...to, action: random.pick(['suspend', 'suspend', 'erase'] as const) };
    return { ...to, action: 'run', command: random.pick(random.chance(1, 2) ? ['append', 'show'] : Object.keys(COMMANDS)) };
  }
  const own =
    target === RENEWED
      ? (['create', 'create', 'delete', 'delete', 'list'] as const)
      : (['send', target === KEPT ? 'create' : 'delete'] as const);
  const action = random.pick(['send', 'send', 'send', 'send', 'update', 'update', 'get', ...own] as const);
  switch (action) {
    case 'send':
      return { ...to, action, text: drawText(random, tools, nth) };
    case 'create':
    case 'update':
      return { ...to, action, profile: random.chance(1, 4) ? firstProfileOf({ others }) : random.pick(profiles) };
    case 'list':
      return { ...to, action, after: random.pick([null, null, KEPT, 'l']), limit: random.pick([0, 1, 1, 100]) };
    default:
      return { ...to, action };
  }
}

export const firstProfileOf = ({ others }: Pick<Surface, 'others'>): string => (others === 'sandboxes' ? 'sandboxed' : 'served');

/** The first message of a run, which makes its agent pause four times, for about this long in all. */
export function pausingMessage(micros: Micros): RequestOperation {
  const pause = `use pause_heartbeats {"seconds":${Math.ceil(micros / (4 * SECOND))}}`;
  const request: Request = { target: KEPT, key: 'pausing', action: 'send', text: [pause, pause, pause, pause].join('\n') };
  return { kind: request.action, client: CLIENT_OF[KEPT] ?? 1, atMicros: 0, request, waits: false };
}

/** The agent is deleted at work, and its successor gets a message at once. */
function drawSuccessor(random: Random, { tools }: Swarm, atMicros: Micros, nth: number): RequestOperation[] {
  const requests: readonly Request[] = [
    { target: RENEWED, key: `d${nth}`, action: 'delete' },
    { target: RENEWED, key: `s${nth}`, action: 'send', text: drawText(random, tools, nth) },
  ];
  return requests.map((request) => ({ kind: request.action, client: CLIENT_OF[RENEWED] ?? 1, atMicros, request, waits: false }));
}

/** Requests of one moment go to different targets and have the same key. */
export function drawRequests(random: Random, chaosMicros: Micros, { others, requests }: Surface): RequestOperation[] {
  const choices = random.fork('swarm');
  const swarm: Swarm = {
    tools: ['count', ...Array.from({ length: choices.between(1, 3) }, () => choices.pick(FAMILIES)).flat()],
    profiles: Object.keys(PROFILES).filter((name) => others === 'sandboxes' || name !== 'sandboxed'),
    others,
  };
  const drawn: RequestOperation[] = [];
  for (const [nth, atMicros] of drawBurstMoments(random.fork('moments'), choices.between(...requests), chaosMicros).entries()) {
    const own = random.fork(`moment ${nth}`);
    for (const target of own.pick([[KEPT], [KEPT], [RENEWED], [KEPT, RENEWED], [KEPT, ABSENT], OTHERS, [own.pick(OTHERS)]])) {
      const earlier = drawn.map(({ request }) => request).filter((request) => request.target === target);
      const used = earlier.length > 0 && own.chance(1, 5) ? own.pick(earlier) : undefined;
      // Only agents promise to notice another request under a used key.
      const isRepeated = used !== undefined && (OTHERS.includes(target) || own.chance(1, 2));
      const request = isRepeated ? used : drawRequest(own, swarm, target, used?.key ?? `k${nth}`, nth);
      drawn.push({ kind: request.action, client: CLIENT_OF[target] ?? 1, atMicros, request, waits: own.chance(1, 2) });
      if (target === RENEWED && request.action === 'send' && own.chance(1, 2)) drawn.push(...drawSuccessor(own, swarm, atMicros, nth));
    }
  }
  return drawn;
}
