/**
 * The node of a busy actor is killed, and about eight seconds later its next node, in the middle of a call. To the cluster this looks like a
 * call that takes its node down (`src/kelpie/actor/trials.ts`). The call is innocent, so its client, which repeats it under its id, must get a result.
 */
import { Attached } from '../../src/core/attached.js';
import type { ActorType } from '../../src/kelpie/actor/actor.js';
import { Membership } from '../../src/kelpie/membership/membership.js';
import type { Clock, Micros, NodeId } from '../../src/core/ports.js';
import { trialGoals } from '../shared/builders/coverage-goals.js';
import { FAST_FAILOVER_KNOBS } from '../shared/builders/fast-failover.js';
import { performOnSchedule } from '../shared/builders/kelpie-system.js';
import { notebookScenario } from '../shared/builders/notebook-scenario.js';
import { type BaseOperation, drawOperations, evenMoments } from '../shared/workloads/draw-operations.js';
import { notebookActors } from '../shared/workloads/notebook-actors.js';
import type { NotebookOperation } from '../shared/workloads/notebook-client.js';
import { type Scenario, serverIds } from '../../src/core/scenario.js';
import { SECOND } from '../../src/core/time.js';
import type { HostHandle, Hosts } from '../../src/core/hosts.js';

const BOOK = 'notebook:b1';
/** Clients 1 and 2 write notes. */
const OPERATOR = 3;
const APART_MICROS: Micros = 8 * SECOND;
/** Shorter than a trial, and longer than the time between two looks of the operator. */
const CALL_MICROS: Micros = 60_000;
const LOOK_MICROS: Micros = 25_000;
const LOOKS_MAX = 100;

/** Each killed node starts again after `downMicros`. */
type Kills = BaseOperation & { readonly kind: 'kills'; readonly downMicros: Micros };

interface Fleet {
  readonly nodes: ReadonlyMap<NodeId, HostHandle<void>>;
  /** The node that has started a call since the operator cleared this. */
  serving: NodeId | undefined;
}

const fleets = new Attached<Hosts, Fleet>();

/** Tells the operator where the calls of this type start. */
const watched = (type: ActorType, started: () => void): ActorType => ({
  ...type,
  create(...given) {
    const actor = type.create(...given);
    const invoke = actor.invoke.bind(actor);
    return Object.assign(actor, {
      invoke(...call: Parameters<typeof invoke>) {
        started();
        return invoke(...call);
      },
    });
  },
});

/** Kills the next node that starts a call, if one does soon. */
async function killDuringCall(clock: Clock, fleet: Fleet, downMicros: Micros): Promise<void> {
  fleet.serving = undefined;
  for (let looks = 0; looks < LOOKS_MAX && fleet.serving === undefined; looks++) await clock.sleep(LOOK_MICROS);
  const node = fleet.nodes.get(fleet.serving ?? '');
  node?.crash();
  await clock.sleep(downMicros);
  node?.restart();
}

const notebooks = notebookScenario({
  id: 'two-kills',
  summary: 'Two nodes are killed eight seconds apart, the second one in the middle of an innocent call with an idempotency key',
  sometimes: trialGoals,
  offers: ['network', 'schedule', 'database'],
  chaosMicros: [20 * SECOND],
  knobs: { ...FAST_FAILOVER_KNOBS, idleMicros: { min: 2 * SECOND, max: 20 * SECOND, normal: 20 * SECOND } },
  targetActor: BOOK,
  books: [BOOK],
  writtenInSetUp: true,
  program({ node, clock }, { workload, hosts }) {
    const started = (): void => {
      const fleet = fleets.get(hosts);
      if (fleet !== undefined) fleet.serving = node;
    };
    return {
      actors: notebookActors(clock).map((type) => watched(type, started)),
      services: [new Membership({ seeds: serverIds(workload) })],
    };
  },
  draw(random, chaosMicros) {
    const size = random.fork('sizes');
    const notes = drawOperations(
      random,
      OPERATOR - 1,
      evenMoments(size.between(12, 20), chaosMicros),
      (_, slot): NotebookOperation => ({ ...slot, kind: 'insist', book: BOOK, micros: CALL_MICROS }),
    );
    const slot = { op: `c${OPERATOR}-0`, client: OPERATOR, atMicros: size.int(2 * SECOND), deadlineMicros: SECOND };
    const kills: Kills = { ...slot, kind: 'kills', downMicros: size.between(SECOND / 2, 5 * SECOND) };
    // The operator is no user of notebooks: its operation is only performed below.
    return { nodes: 3, clients: OPERATOR, operations: [...notes, kills as unknown as NotebookOperation] };
  },
});

export const twoKills: Scenario = {
  ...notebooks,
  startsHosts: true,
  async setUp(platform, stage) {
    const nodes = serverIds(stage.workload).map((node) => [node, stage.hosts.start(node, (own) => notebooks.serve(own, stage))] as const);
    fleets.set(stage.hosts, { nodes: new Map(nodes), serving: undefined });
    await notebooks.setUp?.(platform, stage);
  },
  client(platform, stage, operations) {
    const kills = operations.filter(({ client }) => client === OPERATOR) as unknown as readonly Kills[]; // `draw` made them
    const fleet = fleets.get(stage.hosts);
    if (kills.length === 0 || fleet === undefined) return notebooks.client(platform, stage, operations);
    return performOnSchedule(platform, kills, async ({ downMicros }) => {
      await killDuringCall(platform.clock, fleet, downMicros);
      await platform.clock.sleep(APART_MICROS - downMicros);
      await killDuringCall(platform.clock, fleet, downMicros);
    });
  },
};
