/**
 * Members of a quiet cluster join, leave, die and are cut off, and those that die never return. The others must react in the time that their
 * settings promise, no sooner and no later, and with no further change of the cluster.
 */
import type { Micros, NodeId } from '../../src/core/ports.js';
import { Membership } from '../../src/kelpie/membership/membership.js';
import { isCurrent, type View } from '../../src/kelpie/membership/view.js';
import { memberKeys, registryKeys } from '../../src/kelpie/storage/keys.js';
import type { Json } from '../../src/kelpie/values/json.js';
import { REFRESH_ROUNDS, RETRY_PAUSE } from '../../src/kelpie/tuning.js';
import { add, cell } from './rig/cells.js';
import { drill, type Step } from './rig/drill.js';
import { CONFIG, MOMENT_MICROS, type NodePlan, type Rig } from './rig/rig.js';
import { numbered } from '../shared/workloads/draw-operations.js';
import { keyText } from '../shared/audit/key-patterns.js';

const ROUND_MICROS: Micros = CONFIG.heartbeatMicros;
const { heartbeatsMissedFailed: MISSED, leaseMicros, leaseRenewMicros } = CONFIG;
const ACTORS = numbered('a', 4).map(cell);

class Cluster {
  readonly #rig: Rig;
  readonly #services = new Map<NodeId, Membership>();
  names: NodeId[] = [];

  constructor(rig: Rig) {
    this.#rig = rig;
  }

  plan(name: NodeId, seeds: readonly NodeId[], config: NodePlan['config'] = {}): NodePlan {
    const membership = new Membership({ seeds });
    this.#services.set(name, membership);
    return { config, services: () => [membership] };
  }

  /** Resolves when all know each other and a primary, at some point of a round. */
  async start(size: number, config?: NodePlan['config']): Promise<this> {
    this.names = numbered('n', size);
    for (const name of this.#rig.random.shuffle(this.names)) {
      await this.#rig.start([name], this.plan(name, this.names, config));
      await this.#rig.sleep(this.#rig.random.int(ROUND_MICROS));
    }
    await this.agreement();
    await this.#rig.sleep(2 * ROUND_MICROS + this.#rig.random.int(ROUND_MICROS));
    return this;
  }

  view(name = this.names[0] ?? ''): View {
    const service = this.#services.get(name);
    if (service === undefined) throw new Error(`${name} is no member`);
    return service.view;
  }

  get primary(): NodeId {
    return this.view().cluster.primary;
  }

  /** Resolves to the time until each of `names` has a view with exactly those as members, and one of them as primary. */
  async agreement(): Promise<Micros> {
    const startMicros = this.#rig.now;
    const isRight = ({ members, cluster }: View): boolean =>
      members
        .filter(isCurrent)
        .map(({ node, state }) => `${node} ${state}`)
        .join() ===
        this.names
          .toSorted()
          .map((name) => `${name} active`)
          .join() &&
      this.names.includes(cluster.primary) &&
      cluster.version === this.view().cluster.version;
    await this.#rig.until('all members have the same view', () => this.names.every((name) => isRight(this.view(name))));
    return this.#rig.now - startMicros;
  }

  without(name: NodeId): void {
    this.names = this.names.filter((other) => other !== name);
  }

  expectRounds(what: string, micros: Micros, min: number, max: number): void {
    this.#rig.expectTime(`the time until ${what}`, micros, min * ROUND_MICROS, max * ROUND_MICROS + MOMENT_MICROS);
  }

  /** The members that were declared failed, and those that were elected. */
  changes(sinceMicros: Micros): Json {
    return [
      this.#rig.events('failover.plan', sinceMicros).map(({ body }) => body.member),
      this.#rig.events('primary.elect', sinceMicros).map(({ node }) => node),
    ];
  }
}

const killed =
  (isPrimary: boolean): Step =>
  async (rig) => {
    const cluster = await new Cluster(rig).start(rig.random.pick([3, 3, 4]));
    const victim = isPrimary ? cluster.primary : rig.random.pick(cluster.names.filter((name) => name !== cluster.primary));
    await Promise.all(ACTORS.map((actor) => rig.attempt(victim, actor, add)));
    cluster.without(victim);
    await rig.attempt(cluster.names[0] ?? '', cell('a1'), add);
    rig.host(victim).crash();
    const killMicros = rig.now;
    // The primary must find out what its own transaction has freed.
    if (rig.random.chance(1, 2)) rig.store.loseResponse((keys) => keys.includes(keyText(registryKeys.lease(cell('a2').key))));
    const failed = await rig.until('the member is failed', () => rig.events('failover.plan', killMicros)[0]);
    cluster.expectRounds('a dead member is failed', failed.atMicros - killMicros, MISSED - 1, MISSED + 2);
    cluster.expectRounds('all know that', await cluster.agreement(), 0, 3);
    const done = await rig.until('its actors are free', () => rig.events('failover.done', killMicros)[0]);
    // Its leases count from its first missed heartbeat.
    rig.expectTime(
      'the time until they are',
      done.atMicros - killMicros,
      leaseMicros - leaseRenewMicros,
      leaseMicros + 4 * ROUND_MICROS + MOMENT_MICROS,
    );
    rig.expect('the failed and the elected members', cluster.changes(killMicros), [[victim], isPrimary ? cluster.names.slice(0, 1) : []]);
    const freed = rig.events('failover.actor', killMicros).map(({ body }) => body.actor);
    rig.expect(
      'the actors that are reported as free',
      freed.toSorted(),
      ACTORS.map(({ key }) => key),
    );
    const looks = rig.events('failover.page', killMicros).filter(({ body }) => body.waiting > 0);
    rig.expectBetween(
      'the actors that the primary reads in vain',
      looks.reduce((sum, { body }) => sum + body.actors, 0),
      0,
      leaseMicros / ROUND_MICROS,
    );
    const reports = rig.wires.sent.filter(({ kind, body }) => kind === 'heartbeat' && JSON.stringify(body).includes(victim));
    if (!isPrimary) rig.expect('the other receivers of reports about it', reports.filter(({ to }) => to !== cluster.primary).length, 0);
    const startMicros = rig.now;
    rig.expect(
      'the calls of its actors',
      await Promise.all(ACTORS.map((actor) => rig.attempt(cluster.names[0] ?? '', actor, add))),
      [3, 2, 2, 2],
    );
    rig.expectTime('their time', rig.now - startMicros, 0, 2 * MOMENT_MICROS);
  };

/** It still reaches the database, so it learns that it was failed. */
const cutOff =
  (isPrimary: boolean): Step =>
  async (rig) => {
    const cluster = await new Cluster(rig).start(3);
    const victim = isPrimary ? cluster.primary : rig.random.pick(cluster.names.filter((name) => name !== cluster.primary));
    await rig.attempt(victim, cell('a'), add);
    if (isPrimary) {
      // If the cut lets only one response of a round through, the primary keeps its majority for just long enough to fail the other member.
      const before = rig.wires.sent.length;
      await rig.until('a heartbeat', () => rig.wires.sent.slice(before).some(({ kind, from }) => kind === 'heartbeat' && from === victim));
      await rig.sleep(rig.random.int(ROUND_MICROS / 2) + ROUND_MICROS / 8);
    }
    const cutMicros = rig.now;
    rig.wires.drops = ({ from, to }) => from === victim || to === victim;
    const deposed = await rig.until('the member gives up', () => rig.events('member.deposed', cutMicros)[0]);
    cluster.expectRounds('a member that is cut off gives up', deposed.atMicros - cutMicros, MISSED - 1, MISSED + REFRESH_ROUNDS + 3);
    rig.expect('the actors that it still has', rig.access(victim).dispatcher.activations.length, 0);
    const successor = cluster.names.filter((name) => name !== victim).slice(0, 1);
    rig.expect('the failed and the elected members', cluster.changes(cutMicros), [[victim], isPrimary ? successor : []]);
    rig.wires.drops = undefined;
    rig.expectTime('the time until it is back', await cluster.agreement(), 0, CONFIG.forwardMicros + RETRY_PAUSE.max + 5 * ROUND_MICROS);
    rig.expect('a call of its actor', await rig.attempt(victim, cell('a'), add), 2);
  };

/** Only the primary's own suspicion counts. */
const oneLink: Step = async (rig) => {
  const cluster = await new Cluster(rig).start(3);
  const others = cluster.names.filter((name) => name !== cluster.primary);
  const cutMicros = rig.now;
  rig.wires.drops = ({ from, to }) => others.includes(from) && others.includes(to);
  await rig.sleep((MISSED + 4) * ROUND_MICROS);
  rig.wires.drops = undefined;
  await rig.sleep(2 * ROUND_MICROS + MOMENT_MICROS);
  const nodesOf = (type: 'heartbeat.suspect' | 'heartbeat.trust'): readonly NodeId[] =>
    rig
      .events(type, cutMicros)
      .map(({ node }) => node)
      .toSorted();
  rig.expect('the members that suspect and trust each other', [nodesOf('heartbeat.suspect'), nodesOf('heartbeat.trust')], [others, others]);
  rig.expect('the failed and the elected members', cluster.changes(cutMicros), [[], []]);
};

const majorityLost: Step = async (rig) => {
  const cluster = await new Cluster(rig).start(3);
  const { primary } = cluster;
  const others = cluster.names.filter((name) => name !== primary);
  for (const name of others) rig.host(name).crash();
  const killMicros = rig.now;
  const { atMicros, body } = await rig.until('the primary steps down', () => rig.events('primary.stepdown', killMicros)[0]);
  cluster.expectRounds('a primary without a majority steps down', atMicros - killMicros, MISSED - 1, MISSED + 2);
  await rig.sleep(3 * ROUND_MICROS);
  rig.expect('its reason, and the elections', [body.why, rig.events('primary.elect', killMicros).length], ['no-majority', 0]);
  for (const name of others) await rig.start([name], cluster.plan(name, []));
  cluster.expectRounds('the cluster has a primary again', await cluster.agreement(), 0, REFRESH_ROUNDS + 3);
};

const replaced: Step = async (rig) => {
  const config = { goneNodesKept: 1 };
  const cluster = await new Cluster(rig).start(3, config);
  for (const name of ['n4', 'n5']) {
    const leaving = rig.random.pick([cluster.primary, ...cluster.names]);
    const wasPrimary = leaving === cluster.primary;
    await rig.attempt(leaving, cell(name), add);
    const stopMicros = rig.now;
    await rig.host(leaving).stop();
    rig.expectTime('the time of a stop', rig.now - stopMicros, 0, 2 * MOMENT_MICROS);
    cluster.without(leaving);
    cluster.expectRounds('all know that a member has left', await cluster.agreement(), 0, wasPrimary ? 5 : 3);
    const startMicros = rig.now;
    // The first seed does not respond, and need not be asked.
    await rig.start([name], cluster.plan(name, [leaving], config));
    const { atMicros, body } = await rig.until('the new node joins', () => rig.events('member.join', startMicros)[0]);
    cluster.expectRounds('a new node has joined', atMicros - startMicros, 0, 0.25);
    rig.expect('how it has joined', body.how, 'accepted');
    cluster.names.push(name);
    cluster.expectRounds('all know it', await cluster.agreement(), 0, 3);
    rig.expect(
      'the failed members and the suspicions',
      [rig.events('failover.plan', stopMicros).length, rig.events('heartbeat.suspect', stopMicros).length],
      [0, 0],
    );
    rig.expect('a call of the actor of the member that has left', await rig.attempt(name, cell(name), add), 2);
  }
  const records = [memberKeys.members, registryKeys.nodes, registryKeys.presences].map(
    async ({ begin }) => (await rig.store.keys(begin)).length,
  );
  rig.expect('the records of members, nodes and signs of life after two have left', await Promise.all(records), [3, 3, 3]);
};

/** The others read their views while the member is still leaving. */
const slowStop: Step = async (rig) => {
  const cluster = await new Cluster(rig).start(3);
  const leaving = rig.random.pick(cluster.names.filter((name) => name !== cluster.primary));
  const hookMicros = ROUND_MICROS + rig.random.int(2 * ROUND_MICROS);
  rig.codes.onDeactivate = (_, { clock }) => clock.sleep(hookMicros);
  await rig.attempt(leaving, cell('a'), add);
  const stopMicros = rig.now;
  await rig.host(leaving).stop();
  cluster.without(leaving);
  cluster.expectRounds('all know that a slow member has left', await cluster.agreement(), 0, 1);
  rig.expect('the suspicions', rig.events('heartbeat.suspect', stopMicros).length, 0);
};

const newcomers: Step = async (rig) => {
  const cluster = await new Cluster(rig).start(2);
  rig.wires.drops = ({ from, to }) => from === 'n3' && to === 'n1';
  let startMicros = rig.now;
  rig.launchNode('n3', cluster.plan('n3', []));
  const joined = await rig.until('the node joins', () => rig.events('member.join', startMicros)[0]);
  cluster.expectRounds('a node has joined past a silent member', joined.atMicros - startMicros, 0, 1.25);
  await rig.host('n3').stop();

  rig.wires.drops = ({ from }) => from === 'n4';
  startMicros = rig.now;
  rig.launchNode('n4', cluster.plan('n4', [], { joinTries: 3 }));
  await rig.until('a node that reaches no member stops', () => rig.events('node.leave', startMicros).find(({ node }) => node === 'n4'));
  rig.expect(
    'its tries, and the takeovers',
    [rig.events('member.join-fail').map(({ body }) => body.tries), rig.events('primary.takeover').length],
    [[3], 0],
  );
  rig.wires.drops = undefined;

  await rig.attempt('n1', cell('a'), add);
  for (const name of cluster.names) rig.host(name).crash();
  startMicros = rig.now;
  cluster.names = ['n5'];
  await rig.start(['n5'], cluster.plan('n5', [], { joinTries: 1 }));
  const { atMicros, body } = await rig.until('a new node takes the cluster over', () => rig.events('member.join', startMicros)[0]);
  rig.expectTime(
    'its wait',
    atMicros - startMicros,
    leaseMicros,
    leaseMicros + 2 * (CONFIG.forwardMicros + ROUND_MICROS) + RETRY_PAUSE.max,
  );
  rig.entries = ['n5'];
  rig.expect('how it has joined, and a call of a lost actor', [body.how, await rig.call(cell('a'), add)], ['took-over', 2]);
};

export const lostMembers = drill({
  id: 'lost-members',
  summary: 'Members join, leave, die and are cut off, and the others react in the time that their settings promise',
  steps: {
    'member killed': killed(false),
    'primary killed': killed(true),
    'member cut off': cutOff(false),
    'primary cut off': cutOff(true),
    'one link cut': oneLink,
    'majority lost': majorityLost,
    replaced,
    'slow stop': slowStop,
    newcomers,
  },
});
