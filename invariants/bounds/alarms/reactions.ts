/**
 * What a cluster must have done once nothing has happened to it for a while: what its nodes say about members and their primary then
 * agrees with the processes that really run.
 */
import { violationAt } from '../../../src/core/invariant.js';
import type { Micros, NodeId } from '../../../src/core/ports.js';
import type { TraceEvent } from '../../../src/core/trace.js';
import { RETRY_PAUSE } from '../../../src/kelpie/tuning.js';
import { isCurrent, isVoter, type Member, ROUNDS_TO_LEARN } from '../../shared/members.js';
import { withMargin } from '../../shared/margin.js';
import type { Facts, On, Row, Verdict } from '../../shared/tables/row.js';
import { STORE_DELAYS } from './alarm.js';

/** Those of three transactions, one of which conflicts. */
const MESSAGES_TO_ACT = 40;
/** The cluster at one moment. */
interface Cluster {
  readonly facts: Facts;
  readonly now: TraceEvent;
  /** Members whose process runs and takes part. */
  readonly running: readonly Member[];
  /** Members whose process is dead or paused. */
  readonly silent: readonly Member[];
  readonly hasMajority: boolean;
  /** For how long there was no fault, and no process or member has changed. */
  readonly calmMicros: Micros;
}

interface Reaction {
  readonly statement: string;
  /** How long it may take, besides learning of the trouble. */
  micros(setting: (name: string) => number, cluster: Cluster): Micros;
  /** What is still wrong, if anything. */
  missing(cluster: Cluster): Missing | undefined;
}

interface Missing {
  readonly expected: string;
  readonly seen: string;
  readonly nodes: readonly NodeId[];
  readonly witness?: TraceEvent;
}

const calmMicrosOf = ({ truth, members }: Pick<Facts, 'truth' | 'members'>, now: TraceEvent): Micros =>
  now.at - Math.max(truth.untilMicros(STORE_DELAYS), truth.changedMicros, members.changedMicros);

function clusterOf(facts: Facts, now: TraceEvent): Cluster | undefined {
  const { truth, members } = facts;
  if (truth.isSlow || members.all.size === 0) return undefined;
  const calmMicros = calmMicrosOf(facts, now);
  if (calmMicros <= 0) return undefined;
  const current = [...members.all.values()].filter(isCurrent);
  const running = current.filter(({ node, life }) => members.lives(node, life) && members.takesPartSince(node) !== undefined);
  const silent = current.filter(({ node }) => truth.stateOf(node) !== 'running');
  // A node that is stopping or starting is neither, and may change the cluster at any time.
  if (running.length + silent.length < current.length) return undefined;
  return { facts, now, running, silent, calmMicros, hasMajority: 2 * running.length > current.filter(isVoter).length };
}

function judge({ micros, missing }: Reaction, cluster: Cluster): Verdict {
  const { facts, now, running, calmMicros } = cluster;
  const setting = (name: string): number => Math.max(...running.map(({ event, node }) => facts.settings.of({ ...event, node }, name)));
  const allowed = micros(setting, cluster) + ROUNDS_TO_LEARN * setting('heartbeatMicros');
  if (running.length === 0 || !(calmMicros > withMargin(allowed + MESSAGES_TO_ACT * (facts.messageMicros ?? 0)))) return undefined;
  facts.comparisons++;
  const wrong = missing(cluster);
  if (wrong === undefined) return undefined;
  const witnesses = wrong.nodes.flatMap((node) => [facts.truth.lastChangeOf(node)?.index, facts.members.all.get(node)?.event.index]);
  return violationAt(now, `${wrong.expected} within ${allowed} us`, `${wrong.seen} after ${calmMicros} us without a fault`, wrong.nodes, [
    ...witnesses,
    wrong.witness?.index,
  ]);
}

function primaryOf({ facts, running }: Cluster): Member | undefined {
  const { node, life } = facts.members.primary;
  return running.find((member) => member.node === node && member.life === life);
}

const rounds = (setting: (name: string) => number, name: string, more = 0): Micros => (setting(name) + more) * setting('heartbeatMicros');
/** Candidates wait one round for each member before them. */
const untilFailed = (setting: (name: string) => number, { running }: Cluster): Micros =>
  rounds(setting, 'heartbeatsMissedFailed', running.length);

const REACTIONS: readonly Reaction[] = [
  {
    statement: 'A majority of running members has a primary.',
    micros: untilFailed,
    missing(cluster) {
      // A member that has died while joining may have become a voter without an event.
      const votersMax = cluster.running.length + cluster.silent.length;
      if (2 * cluster.running.length <= votersMax || primaryOf(cluster) !== undefined || mayLackResponses(cluster)) return undefined;
      const nodes = cluster.running.map(({ node }) => node);
      return { expected: `${nodes.join(', ')} elect a primary`, seen: 'none of them is primary', nodes };
    },
  },
  {
    statement: 'A primary declares a member failed that is dead or paused, or steps down if too many are.',
    micros: untilFailed,
    missing(cluster) {
      const primary = primaryOf(cluster);
      const [member] = cluster.silent;
      if (primary === undefined || member === undefined) return undefined;
      const nodes = [primary.node, member.node];
      if (!cluster.hasMajority) return { expected: `${primary.node} steps down without a majority`, seen: 'it is still primary', nodes };
      return { expected: `${primary.node} declares the silent ${member.node} failed`, seen: `it is still ${member.state}`, nodes };
    },
  },
];

/** Then a heartbeat may miss its round without any fault. */
function isLatencyNearRound({ facts: { settings, messageMicros = 0 }, running }: Cluster): boolean {
  return running.some(({ event, node }) => 2 * messageMicros >= settings.of({ ...event, node }, 'heartbeatMicros'));
}

const mayLackResponses = (cluster: Cluster): boolean =>
  isLatencyNearRound(cluster) || cluster.facts.truth.untilMicros(['heartbeat/late-answer']) >= cluster.now.at - cluster.calmMicros;

const rowOf = (reaction: Reaction, on: On<undefined> = {}): Row => ({
  statement: reaction.statement,
  start: (facts) => ({
    on,
    tick(now) {
      const cluster = clusterOf(facts, now);
      return cluster && judge(reaction, cluster);
    },
  }),
});

/** A node may be declared failed without any event that says so. It learns of that later, so a refusal is judged after a calm time. */
const refusals: Row = {
  statement: 'A member refuses to admit a node only if one of the two is not in good standing.',
  start(facts) {
    const { truth, members, settings } = facts;
    /** By the node that a refusal has called no member, or out of date. */
    const claims = new Map<NodeId, { readonly life: number; readonly refusal: TraceEvent; readonly joiner: NodeId }>();
    const reaction: Reaction = {
      statement: this.statement,
      micros: () => 0,
      missing({ running }) {
        for (const { node, life } of running) {
          const claim = claims.get(node);
          if (claim?.life !== life) continue;
          const { refusal, joiner } = claim;
          const expected = `${node} learns that it is no member, which is why ${refusal.node} has refused to admit ${joiner},`;
          return { expected, seen: 'it is still a member', nodes: [refusal.node, joiner], witness: refusal };
        }
        return undefined;
      },
    };
    const on: On<undefined> = {
      'member.refuse'({ member: joiner, nodeLife, why }, refusal) {
        if (why === 'stale-life') {
          if (members.lives(joiner, nodeLife)) claims.set(joiner, { life: nodeLife, refusal, joiner });
          return;
        }
        const { node } = refusal;
        // The transaction may have begun before the node was a member.
        const beganMicros = refusal.at - settings.of(refusal, 'storeMicros');
        const joined = members.takesPartSince(node);
        const life = members.all.get(node)?.life;
        if (joined?.incarnation !== refusal.incarnation || life === undefined) return;
        if (Math.max(joined.at, truth.untilMicros(['late-timers', 'pause'], node)) < beganMicros)
          claims.set(node, { life, refusal, joiner });
      },
    };
    return rowOf(reaction, on).start(facts);
  },
};

const admissions: Row = {
  statement: 'A node that is no member joins as soon as an active member runs, with or without a primary.',
  start: ({ truth, members, settings, messageMicros = 0 }) => {
    const registered = new Set<NodeId>();
    return {
      on: { 'node.register': (_, { node }) => void registered.add(node) },
      tick(now) {
        const calmMicros = calmMicrosOf({ truth, members }, now);
        if (calmMicros <= 0 || truth.isSlow) return undefined;
        const node = [...registered].find(
          (one) => members.isRegistered(one) && truth.serves(one) && members.takesPartSince(one) === undefined,
        );
        const host = [...members.all.values()].find((one) => one.state === 'active' && members.takesPartSince(one.node) !== undefined);
        if (node === undefined || host === undefined) return undefined;
        const setting = (name: string): number => settings.of({ ...now, node }, name);
        // An attempt that has failed ends with its slowest seed, and the next one gives each seed a round before it asks another.
        const attemptMicros = registered.size * setting('heartbeatMicros');
        const allowed = setting('forwardMicros') + RETRY_PAUSE.max + 2 * attemptMicros + MESSAGES_TO_ACT * messageMicros;
        if (!(calmMicros > withMargin(allowed))) return undefined;
        const seen = `it is still outside after ${calmMicros} us without a fault`;
        return violationAt(
          now,
          `${host.node} admits ${node} within ${allowed} us`,
          seen,
          [node, host.node],
          [truth.lastChangeOf(node)?.index],
        );
      },
    };
  },
};

export const REACTION_ROWS: readonly Row[] = [...REACTIONS.map((reaction) => rowOf(reaction)), refusals, admissions];
