/**
 * An operator starts some work, and ends a node at the moment that matters for it: the target of a migration, the driver of a message, or the
 * holder of a key, a reminder or a sandbox. Before that, all nodes are killed while they leave, and again while they return.
 */
import type { Micros } from '../../src/core/ports.js';
import type { Scenario } from '../../src/core/scenario.js';
import { SECOND } from '../../src/core/time.js';
import { act, preset, type Step } from '../composed/preset.js';
import { aimedStrikes, type Strikes } from '../composed/troubles/aimed-strikes.js';
import { interruptedChanges } from '../composed/troubles/interrupted-changes.js';
import { lateSweeps } from '../composed/troubles/late-sweeps.js';
import { STEADY_NETWORK } from '../shared/builders/busy-scenario.js';
import {
  agentGoals,
  agentLifecycleGoals,
  goalsOf,
  loopGoals,
  memberGoals,
  migrationGoals,
  registryGoals,
  reminderGoals,
  sandboxFailoverGoals,
} from '../shared/builders/coverage-goals.js';
import { KEPT, type RequestOperation } from '../shared/requests/generate.js';
import { AGENT_KNOBS } from '../shared/workloads/agent-program.js';
import type { ClusterOperation } from '../shared/workloads/cluster-workload.js';

const NODES = 3;
const STRIKES = 4;
const FIRST_STRIKE_MICROS: Micros = 6 * SECOND;
const WATCH_MICROS: Micros = 3 * SECOND;
const REST_MICROS: Micros = 2 * SECOND;
const DEADLINE_MICROS: Micros = 10 * SECOND;

type Work<Op = ClusterOperation | RequestOperation> = Op extends unknown ? Partial<Op> & Pick<Step, 'kind'> : never;

/** `before` leads to the strike, and `after` begins when the nodes are back. */
type Moment = Omit<Strikes, 'watchMicros'> & { readonly before: readonly Work[]; readonly after?: readonly Work[] };

const AUDIT: Work = { kind: 'audit', ledger: 'l1' };
const MESSAGE: Work = { kind: 'agent', action: 'message', agent: 'g1', text: 'use count {"name":"c"}' };
const UPDATE: Work = { kind: 'update', request: { action: 'update', target: KEPT, key: 'repeated', profile: 'sandboxed' }, waits: false };
const TIMES = { afterMicros: SECOND, everyMicros: SECOND, times: 2 };
const ALARM: Work = { kind: 'alarm', action: 'set', alarm: 'a1', name: 'r1', ...TIMES, failures: 0, spoils: false };
/** One of the two targets does not have the ledger yet. */
const MOVES = ['n1', 'n2'].map((to): Work => ({ kind: 'migrate', ledger: 'l1', to }));

const MOMENTS: readonly Moment[] = [
  { aim: 'move', how: 'crash', downMicros: SECOND, before: [AUDIT, ...MOVES], after: [AUDIT] },
  // Longer than the other nodes wait for the driver of a message.
  { aim: 'step', how: 'crash', downMicros: 14 * SECOND, before: [MESSAGE] },
  { aim: 'step', how: 'stop', downMicros: SECOND, before: [MESSAGE] },
  { aim: 'key', how: 'crash', downMicros: SECOND, before: [UPDATE], after: [UPDATE] },
  { aim: 'reminder', how: 'crash', downMicros: SECOND, before: [ALARM] },
  // Longer than a lease.
  { aim: 'sandbox', how: 'crash', downMicros: 10 * SECOND, before: [{ kind: 'append', box: 's1', wasm: false }] },
];

const workAt = (atMicros: Micros, work: readonly Work[]): readonly Step[] =>
  work.map((one) => ({ ...one, atMicros, deadlineMicros: DEADLINE_MICROS }));

export const aimedCrashes: Scenario = preset({
  id: 'aimed-crashes',
  summary: 'Nodes of a whole cluster end in the middle of a migration, a message, or the use of a key, a reminder or a sandbox',
  sometimes: {
    ...sandboxFailoverGoals,
    ...goalsOf(migrationGoals, 'target died between move and start'),
    ...goalsOf(loopGoals, 'message taken over by another node'),
    ...goalsOf(agentLifecycleGoals, 'step given back by a node that stops'),
    ...goalsOf(agentGoals, 'idempotency key found after its node had died'),
    ...goalsOf(
      reminderGoals,
      'reminder fired after the node that set it had died',
      'clock of reminders set by a wall clock',
      'reminder that missed due times',
    ),
    ...goalsOf(registryGoals, 'actor claimed by a later life of its node', 'placement of an earlier life swept away'),
    ...goalsOf(memberGoals, 'actor of a failed member freed'),
  },
  // Only the operator ends nodes.
  offers: ['network', 'schedule', 'database'],
  faultFactor: 0.5,
  network: STEADY_NETWORK,
  chaosMicros: [40 * SECOND],
  knobs: { 'agents.drainMicros': { ...AGENT_KNOBS['agents.drainMicros'], normal: 0 } },
  nodes: [NODES],
  workloads: [],
  drawSteps(random, nodes, chaosMicros) {
    const steps = [
      act(lateSweeps, 0, { lastsMicros: chaosMicros }),
      act(interruptedChanges, random.int(SECOND), { place: 0, count: nodes, how: 'stop', downMicros: 0, laterMicros: 0 }),
    ];
    let atMicros = FIRST_STRIKE_MICROS + random.int(SECOND);
    for (const { before, after = [], ...strike } of random.shuffle(MOMENTS).slice(0, STRIKES)) {
      steps.push(act(aimedStrikes, atMicros, { ...strike, watchMicros: WATCH_MICROS }), ...workAt(atMicros, before));
      atMicros += strike.downMicros + REST_MICROS;
      steps.push(...workAt(atMicros - REST_MICROS / 2, after));
    }
    return steps;
  },
});
