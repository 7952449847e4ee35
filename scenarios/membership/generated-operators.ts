/**
 * The seed writes what an operator does to the nodes: any number of them die, some right after their admission, and only some come back. Faults
 * keep a majority up and end after seconds, so they seldom leave a cluster alone with such a loss until it must have reacted.
 */
import { Attached } from '../../src/core/attached.js';
import type { HostHandle, Hosts } from '../../src/core/hosts.js';
import type { Clock, Micros, NodeId, Platform, Random, Tracer } from '../../src/core/ports.js';
import { type Scenario, serverIds } from '../../src/core/scenario.js';
import { SECOND } from '../../src/core/time.js';
import { KelpieClient } from '../../src/kelpie/calls/client.js';
import type { EventBody } from '../../src/kelpie/events/kelpie-events.js';
import { Membership } from '../../src/kelpie/membership/membership.js';
import type { KelpieParts } from '../../src/kelpie/parts.js';
import { parseActorKey } from '../../src/kelpie/values/ids.js';
import { performOnSchedule } from '../shared/builders/kelpie-system.js';
import { notebookScenario } from '../shared/builders/notebook-scenario.js';
import { type BaseOperation, numbered } from '../shared/workloads/draw-operations.js';
import type { NotebookOperation } from '../shared/workloads/notebook-client.js';

const BOOK = 'notebook:b1';
const CHAOS_MICROS: Micros = 45 * SECOND;
/** Longer than a cluster may take to react to anything. */
const CALM_MICROS: Micros = 20 * SECOND;

/** The nodes die, and some of them return after `downMicros`. The rest return when the cluster has had time to react. */
type Loss = BaseOperation & {
  readonly kind: 'loss';
  readonly dying: readonly NodeId[];
  readonly returning: readonly NodeId[];
  readonly downMicros: Micros;
  /** Those that return die again when a member has admitted them. */
  readonly dieAtAdmission: boolean;
};

/** A client is closed while its call may be open. The call must end all the same. */
type HangUp = BaseOperation & { readonly kind: 'hang-up'; readonly afterMicros: Micros };

interface Fleet {
  readonly nodes: ReadonlyMap<NodeId, HostHandle<void>>;
  dieAtAdmission: readonly NodeId[];
}

const fleets = new Attached<Hosts, Fleet>();

function drawLoss(random: Random, nodes: readonly NodeId[], nth: number): Loss {
  // An admission needs a majority that has failed the node.
  const dieAtAdmission = random.chance(1, 2);
  const first = random.int(nodes.length);
  const dying = [...nodes, ...nodes].slice(first, first + (dieAtAdmission ? 1 : random.between(2, nodes.length)));
  return {
    kind: 'loss',
    op: `c1-${nth}`,
    client: 1,
    atMicros: (nth * CHAOS_MICROS) / 2,
    deadlineMicros: SECOND,
    dying,
    returning: dying.slice(0, random.pick([1, 1, dying.length - 1, dying.length])),
    downMicros: dieAtAdmission ? 6 * SECOND : random.pick([SECOND / 10, 5 * SECOND]),
    dieAtAdmission,
  };
}

async function carryOut(clock: Clock, fleet: Fleet, { dying, returning, downMicros, dieAtAdmission }: Loss): Promise<void> {
  for (const node of dying) fleet.nodes.get(node)?.crash();
  await clock.sleep(downMicros);
  fleet.dieAtAdmission = dieAtAdmission ? returning : [];
  for (const node of returning) fleet.nodes.get(node)?.restart();
  await clock.sleep(CALM_MICROS - downMicros);
  fleet.dieAtAdmission = [];
  for (const node of fleet.nodes.values()) node.restart();
}

async function hangUp(platform: Platform, nodes: readonly NodeId[], { afterMicros }: HangUp): Promise<void> {
  const client = new KelpieClient(platform, { nodes });
  const call = client.invoke(parseActorKey(BOOK), 'read', null);
  await platform.clock.sleep(afterMicros);
  await client.close();
  await call;
}

function watchingAdmissions({ node, tracer }: Platform, hosts: Hosts): Tracer {
  return {
    count: (...given) => tracer.count(...given),
    emit(event, error) {
      tracer.emit(event, error);
      const body = event as EventBody; // only the runtime gets this tracer
      if (body.type !== 'member.state' || body.to !== 'joining' || body.member === node) return;
      const fleet = fleets.get(hosts);
      if (fleet?.dieAtAdmission.includes(body.member) === true) fleet.nodes.get(body.member)?.crash();
    },
  };
}

const notebooks = notebookScenario({
  id: 'generated-operators',
  summary: 'An operator kills any number of nodes, some right after their admission, and leaves the cluster alone with that',
  sometimes: {},
  offers: ['schedule'],
  chaosMicros: [CHAOS_MICROS],
  knobs: { heartbeatMicros: { min: 500_000, max: 600_000, normal: 500_000 } },
  targetActor: BOOK,
  books: [BOOK],
  writtenInSetUp: true,
  program: (_, { workload }) => ({ services: [new Membership({ seeds: serverIds(workload) })] }),
  draw(random) {
    const nodes = random.between(3, 4);
    const losses = [0, 1].map((nth) => drawLoss(random.fork(`loss ${nth}`), numbered('n', nodes), nth));
    const slot = { op: 'c2-0', client: 2, atMicros: random.int(CALM_MICROS), deadlineMicros: SECOND };
    const closing: HangUp = { ...slot, kind: 'hang-up', afterMicros: random.pick([1, SECOND / 10, 3 * SECOND]) };
    // These are no operations of notebooks: they are only performed below.
    return { nodes, clients: 2, operations: [...losses, closing] as unknown as readonly NotebookOperation[] };
  },
});

export const generatedOperators: Scenario<KelpieParts> = {
  ...notebooks,
  startsHosts: true,
  async setUp(platform, stage) {
    const serve = (own: Platform): Promise<void> => notebooks.serve({ ...own, tracer: watchingAdmissions(own, stage.hosts) }, stage);
    const nodes = serverIds(stage.workload).map((node) => [node, stage.hosts.start(node, serve)] as const);
    fleets.set(stage.hosts, { nodes: new Map(nodes), dieAtAdmission: [] });
    await notebooks.setUp?.(platform, stage);
  },
  client(platform, { hosts, workload }, operations) {
    const fleet = fleets.get(hosts) as Fleet; // the setup has made it
    return performOnSchedule(platform, operations as readonly (Loss | HangUp)[], (operation) =>
      operation.kind === 'loss' ? carryOut(platform.clock, fleet, operation) : hangUp(platform, serverIds(workload), operation),
    );
  },
};
