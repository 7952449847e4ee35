/**
 * An operator starts some work, and ends a node at the moment that matters for it: the target of a migration, the driver of a message, or the
 * holder of a key, a reminder or a sandbox. Faults at random times seldom meet these moments. Before that, all nodes are killed
 * while they leave, and again while they return.
 */
import { Attached } from '../../src/core/attached.js';
import type { HostHandle, Hosts } from '../../src/core/hosts.js';
import type { Clock, Micros, NodeId, Platform, ProgramEvent, Tracer } from '../../src/core/ports.js';
import type { Scenario } from '../../src/core/scenario.js';
import { SECOND } from '../../src/core/time.js';
import type { KelpieEvent } from '../../src/kelpie/events/kelpie-events.js';
import type { KelpieParts } from '../../src/kelpie/parts.js';
import { STEADY_NETWORK } from '../shared/builders/busy-scenario.js';
import { CLUSTER, User } from '../shared/builders/cluster-scenario.js';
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
import { performOnSchedule } from '../shared/builders/kelpie-system.js';
import { AGENT_KNOBS } from '../shared/workloads/agent-program.js';
import type { ClusterWorkload } from '../shared/workloads/cluster-workload.js';
import { type BaseOperation, drawOperations, evenMoments, numbered, type OperationSlot } from '../shared/workloads/draw-operations.js';

const NODES = numbered('n', 3);
const MOMENTS = ['move', 'step', 'stop-in-step', 'key', 'reminder', 'sandbox'] as const;
const CRASHES_PER_RUN = 5;
/** Shorter than any message takes, so that the node ends before the next step of the work. */
const LOOK_MICROS: Micros = 3_000;
const LOOKS_MAX = 1_000;
const DEADLINE_MICROS: Micros = 10 * SECOND;
const SWEEP_DELAY_MICROS: Micros = 3 * SECOND;
const ALARM = {
  kind: 'alarm',
  action: 'set',
  alarm: 'a1',
  afterMicros: SECOND,
  everyMicros: SECOND,
  times: 2,
  failures: 0,
  spoils: false,
} as const;

type Crash = BaseOperation & {
  readonly kind: 'crash';
  readonly moment: (typeof MOMENTS)[number] | 'membership';
  /** The end of the chaos phase. */
  readonly endMicros: Micros;
};

/** The nodes that should end because of an event. */
type Aim = (event: KelpieEvent, node: NodeId) => readonly NodeId[] | false;

/** The nodes of a run. Their events tell the operator when to act. */
class Fleet {
  readonly nodes = new Map<NodeId, HostHandle<void>>();
  #watch: ((event: KelpieEvent, node: NodeId) => void) | undefined;

  watched(platform: Platform): Platform {
    const { node, tracer } = platform;
    const emit = (event: ProgramEvent, error?: string): void => {
      tracer.emit(event, error);
      this.#watch?.(event as KelpieEvent, node);
    };
    const own: Tracer = { emit, count: (name, amount) => tracer.count(name, amount) };
    return { ...platform, tracer: own };
  }

  /** Waits for the first event that the aim matches. Returns no node if other faults keep that event from happening. */
  async victims(clock: Clock, aim: Aim): Promise<HostHandle<void>[]> {
    const names: NodeId[] = [];
    this.#watch = (event, node): void => {
      if (names.length === 0) names.push(...(aim(event, node) || []));
    };
    for (let looks = 0; looks < LOOKS_MAX && names.length === 0; looks++) await clock.sleep(LOOK_MICROS);
    this.#watch = undefined;
    return [...this.nodes].filter(([node]) => names.includes(node)).map(([, host]) => host);
  }

  /** Kills each node as soon as it has stored this state of its own, so that no member is left to finish its change. */
  async killEachAt(clock: Clock, state: 'leaving' | 'joining'): Promise<void> {
    const reached = new Set<NodeId>();
    this.#watch = (event, node): void => {
      if (event.type === 'member.state' && event.member === node && event.to === state) reached.add(node);
    };
    const alive = new Map(this.nodes);
    for (let looks = 1; alive.size > 0; looks++) {
      await clock.sleep(LOOK_MICROS);
      for (const [node, host] of alive) if ((reached.has(node) || looks === LOOKS_MAX) && alive.delete(node)) host.crash();
    }
    this.#watch = undefined;
  }
}

const fleets = new Attached<Hosts, Fleet>();

interface Plan {
  /** Leads to the event. */
  work(): Promise<unknown>;
  readonly aim: Aim;
  readonly how: 'crash' | 'stop';
  readonly downMicros: Micros;
  /** Runs when the nodes are back, with the result of `work`. */
  afterwards?(result: unknown): Promise<unknown> | undefined;
}

function planOf(user: User, { op, client, atMicros, deadlineMicros }: Crash, moment: (typeof MOMENTS)[number]): Plan {
  const slot = (name: string): OperationSlot => ({ op: `${op}-${name}`, client, atMicros, deadlineMicros });
  const audit = (name: string): Promise<void> => user.perform({ ...slot(name), kind: 'audit', ledger: 'l1' });
  const migrate = (to: NodeId): Promise<void> => user.perform({ ...slot(to), kind: 'migrate', ledger: 'l1', to });
  const remember = (): Promise<boolean> => user.agents.rememberRepeatedly(`${op}-remember`, 'g1', deadlineMicros, { times: 1 });
  const message = (): Promise<void> =>
    user.perform({ ...slot('message'), kind: 'agent', action: 'message', agent: 'g1', text: 'use count {"name":"c"}' });
  const atPeerCall: Aim = (event, node) => event.type === 'peer.call' && [node];
  const shortCrash = { how: 'crash', downMicros: SECOND } as const;
  switch (moment) {
    case 'move':
      return {
        ...shortCrash,
        // One of the two targets does not have the ledger yet.
        work: () =>
          audit('before')
            .then(() => migrate('n1'))
            .then(() => migrate('n2')),
        aim: (event) => event.type === 'migrate.move' && [event.to],
        afterwards: () => audit('after'),
      };
    case 'step':
      // Longer than the other nodes wait for the driver of a message.
      return { work: message, aim: atPeerCall, how: 'crash', downMicros: 14 * SECOND };
    case 'stop-in-step':
      return { work: message, aim: atPeerCall, how: 'stop', downMicros: SECOND };
    case 'key':
      return {
        ...shortCrash,
        work: remember,
        aim: (event, node) => event.type === 'agent.update' && [node],
        // An operation that has failed must have no effect, so its name cannot be used again.
        afterwards: (hasSucceeded) => (hasSucceeded === true ? remember() : undefined),
      };
    case 'reminder':
      // No node is left that has seen the clock of reminders run.
      return {
        ...shortCrash,
        work: () => user.perform({ ...slot('set'), ...ALARM, name: op }),
        aim: (event) => event.type === 'request.answer' && event.actor.startsWith('alarm:') && NODES,
      };
    case 'sandbox':
      return {
        work: () => user.perform({ ...slot('append'), kind: 'append', box: 's1', wasm: false }),
        aim: (event, node) => event.type === 'request.answer' && event.actor.startsWith('sandboxes:') && [node],
        how: 'crash',
        // Longer than a lease.
        downMicros: 10 * SECOND,
      };
  }
}

async function carryOut(clock: Clock, fleet: Fleet, plan: Plan): Promise<void> {
  const strike = async (): Promise<void> => {
    const victims = await fleet.victims(clock, plan.aim);
    if (victims.length === 0) return;
    for (const host of victims) await host[plan.how]();
    await clock.sleep(plan.downMicros);
    for (const host of victims) host.restart();
  };
  const [, result] = await Promise.all([strike(), plan.work()]);
  await plan.afterwards?.(result);
}

async function interruptMembership(clock: Clock, fleet: Fleet): Promise<void> {
  for (const host of fleet.nodes.values()) void host.stop();
  for (const state of ['leaving', 'joining'] as const) {
    await fleet.killEachAt(clock, state);
    for (const host of fleet.nodes.values()) host.restart();
  }
  await clock.sleep(2 * SECOND);
}

/** A node sweeps the claims of its earlier incarnations in the background. With few actors, that would always end before the first call. */
const withLateSweep = (parts: KelpieParts): KelpieParts => ({
  ...parts,
  async sweep(runtime) {
    if (runtime.incarnation > 1) await runtime.platform.clock.sleep(SWEEP_DELAY_MICROS);
    await parts.sweep(runtime);
  },
});

export const aimedCrashes: Scenario<KelpieParts> = {
  ...CLUSTER,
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
  startsHosts: true,
  network: STEADY_NETWORK,
  chaosMicros: [40 * SECOND],
  knobs: {
    ...CLUSTER.knobs,
    'agents.drainMicros': { ...AGENT_KNOBS['agents.drainMicros'], normal: 0 },
  },
  draw(random, chaosMicros) {
    const moments = ['membership' as const, ...random.fork('moments').shuffle(MOMENTS)];
    const operations = drawOperations(
      random,
      1,
      evenMoments(CRASHES_PER_RUN, Math.floor(chaosMicros / 4)),
      (own, slot, index): Crash => ({
        ...slot,
        atMicros: slot.atMicros + own.int(Math.ceil(chaosMicros / 40)),
        deadlineMicros: DEADLINE_MICROS,
        kind: 'crash',
        endMicros: chaosMicros,
        moment: moments[index] ?? 'move',
      }),
    );
    const actors = {
      ledgers: ['l1', 'l2'],
      accounts: ['a1', 'a2'],
      agents: ['g1'],
      alarms: ['a1'],
      boxes: ['s1'],
    } satisfies Partial<ClusterWorkload>;
    return { nodes: NODES.length, clients: 1, ...actors, operations };
  },
  async setUp(platform, stage) {
    const fleet = new Fleet();
    fleets.set(stage.hosts, fleet);
    for (const node of NODES)
      fleet.nodes.set(
        node,
        stage.hosts.start(node, (own) => CLUSTER.serve(fleet.watched(own), { ...stage, parts: withLateSweep(stage.parts) })),
      );
    await CLUSTER.setUp?.(platform, stage);
  },
  async client(platform, stage, operations) {
    const fleet = fleets.get(stage.hosts) as Fleet; // `setUp` has run
    const user = new User(platform, stage);
    const { clock } = platform;
    const startMicros = clock.monotonicMicros();
    // `draw` made the operations of every case; shrinking only removes some.
    await performOnSchedule(platform, operations as readonly Crash[], async (crash) => {
      if (crash.moment === 'membership') return interruptMembership(clock, fleet);
      const plan = planOf(user, crash, crash.moment);
      const backMicros = clock.monotonicMicros() - startMicros + LOOKS_MAX * LOOK_MICROS + plan.downMicros;
      // After the chaos phase, invariants rightly expect a cluster without faults.
      if (backMicros < crash.endMicros) await carryOut(clock, fleet, plan);
    });
  },
};
