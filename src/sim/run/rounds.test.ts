import { expect, test } from 'vitest';
import { withoutRound } from '../../core/rounds.js';
import { SECOND } from '../../core/time.js';
import { simulate } from '../simulate.js';

const CHAOS = 2 * SECOND;
const kill = {
  id: 'test/kill',
  strike: (world, { node }) => void world.kill(node, 'test'),
};
const killAt = (node, startMicros) => ({ id: kill.id, label: `${node}@${startMicros}`, params: { node, startMicros, durationMicros: 1 } });
const operationAt = (atMicros, kind) => ({ client: 1, atMicros, kind });

const caseOf = (changes = {}) => ({
  version: 1,
  seed: 1,
  scenario: 'rounds',
  profile: 'swarm',
  strategy: { kind: 'random' },
  quantumMicros: 1,
  faults: [],
  network: { latencyMicrosMin: 100, latencyMicrosMax: 100, jitterMicros: 0, tailOneIn: 0, tailMicros: 0, bytesPerSecond: 0 },
  workload: { nodes: 2, clients: 1, operations: [operationAt(0, 'first'), operationAt(CHAOS + 1, 'second')] },
  knobs: {},
  chaosMicros: CHAOS,
  rounds: 2,
  limits: { events: 100_000, simMicros: 600 * SECOND, queueLength: 1_000 },
  ...changes,
});

/** Returns what happened, in order, and when. */
async function story(run, changes = {}) {
  const say = (platform, words) => platform.tracer.emit({ type: 'said', words });
  const scenario = {
    id: 'rounds',
    invariants: [],
    convergenceMicros: 60 * SECOND,
    budget: (_, chaosMicros) => ({
      nodes: ['n1', 'n2'],
      downMax: 1,
      lyingDisksMax: 0,
      clockSkewMicrosMax: 0,
      clockDriftPpmMax: 0,
      chaosMicros,
    }),
    serve: () => new Promise(() => {}),
    client: async (platform, _, operations) => say(platform, operations.map(({ kind, atMicros }) => `${kind} at ${atMicros}`).join()),
    verify: async (platform, stage) => say(platform, `verify ${JSON.stringify(stage.round())}`),
    ...changes,
  };
  const simulated = await simulate(run, { scenario, faults: [kill], record: true });
  const wordsOf = ({ node, body }) =>
    ({ phase: body.phase, said: body.words, kill: node.startsWith('n') ? `kill ${node}` : undefined })[body.type];
  const events = simulated.trace.filter((event) => wordsOf(event) !== undefined);
  const words = events.map(wordsOf);
  const boots = simulated.trace.filter(({ node, body }) => body.type === 'boot' && node.startsWith('n')).map(({ node }) => node);
  return { ...simulated.run, boots, words: words.slice(words.indexOf('chaos')), at: (one) => events[words.indexOf(one)].at };
}

test('each round has its own operations and faults, and ends with healing and a verification', async () => {
  const { verdict, words } = await story(caseOf({ faults: [killAt('n1', SECOND), killAt('n2', CHAOS + SECOND)] }));
  expect(verdict).toBe('pass');
  expect(words).toEqual([
    ...['chaos', 'first at 0', 'kill n1', 'heal', 'verify', 'verify {"number":1,"isLast":false}'],
    ...['chaos', 'second at 1', 'kill n2', 'heal', 'verify', 'verify {"number":2,"isLast":true}', 'end'],
  ]);
});

test('a retired server stays down, and leaves the fault budget to the others', async () => {
  const client = async ({ clock }, { servers, round }) => {
    if (round().number > 1) return;
    await clock.sleep(SECOND / 2);
    servers.get('n1').crash();
    servers.retire('n1');
    servers.add('n3');
  };
  const { verdict, words, boots } = await story(caseOf({ faults: [killAt('n2', SECOND)] }), { client });
  expect(verdict).toBe('pass');
  expect(words.filter((one) => /n\d/.test(one))).toEqual(['kill n1', 'kill n2']);
  expect(boots.toSorted()).toEqual(['n1', 'n2', 'n2', 'n3']);
});

test('healing waits for trouble that the scenario makes itself', async () => {
  const client = async ({ clock }, { delayHealing }) => {
    const allow = delayHealing();
    await clock.sleep(5 * CHAOS);
    allow();
  };
  const { verdict, at } = await story(caseOf(), { client });
  expect(verdict).toBe('pass');
  expect(at('heal') - at('chaos')).toBeGreaterThanOrEqual(5 * CHAOS);
});

test('a case without its first round begins with the second', async () => {
  const shorter = withoutRound(caseOf({ faults: [killAt('n1', SECOND), killAt('n2', CHAOS + SECOND)] }), 1);
  const { words } = await story(shorter);
  expect(words).toEqual(['chaos', 'second at 1', 'kill n2', 'heal', 'verify', 'verify {"number":1,"isLast":true}', 'end']);
});
