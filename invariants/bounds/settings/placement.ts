/** What the settings of placement promise. A cluster that puts all actors on one node still gives right responses. */
import { violationAt } from '../../../src/core/invariant.js';
import type { NodeId } from '../../../src/core/ports.js';
import type { TraceEvent } from '../../../src/core/trace.js';
import type { EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import { ROUNDS_TO_LEARN } from '../../shared/members.js';
import { STORE_DELAYS } from '../alarms/alarm.js';
import { localKey } from '../../shared/event-keys.js';
import { count, type Rule, span } from '../../shared/tables/bounds.js';
import { applied, forTypesOf, type Verdict } from '../../shared/tables/row.js';
import { PERIODS, PLACEMENT, type Promises, WAITS, RETIRED } from './promises.js';

type Choice = Extract<EventBody, { readonly type: 'probe.placed' }>;

/** Values of the knob `placement`. */
const AFFINITY = 0;
const ROUND_ROBIN = 3;
/** A node leaves out those that seem full. With less room than this, one may. */
const CAPACITY_MIN = 100;

/** The nodes among which a strategy may choose. */
function allowedBy({ strategy, candidates }: Choice, self: NodeId): readonly NodeId[] {
  const free = candidates.filter((candidate) => candidate.count < candidate.capacity);
  if (strategy === 'affinity' && free.some(({ node }) => node === self)) return [self];
  const fewest = Math.min(...free.map((candidate) => candidate.count));
  const goesByLoad = strategy === 'affinity' || strategy === 'least-loaded';
  return free.filter((candidate) => !goesByLoad || candidate.count === fewest).map(({ node }) => node);
}

const choosesByStrategy: Rule = {
  what: 'chooses only a node that its strategy allows, by the counts that it has read and its own choices since',
  unit: 'other',
  start() {
    /** The latest choice of each process, since it has read the list. */
    const latest = new Map<string, { readonly choice: Choice; readonly event: TraceEvent }>();
    const judge = (choice: Choice, event: TraceEvent): Verdict => {
      const { actor, strategy, chosen, candidates } = choice;
      const before = latest.get(localKey(event));
      latest.set(localKey(event), { choice, event });
      const allowed = allowedBy(choice, event.node);
      if (chosen === null ? allowed.length > 0 : !allowed.includes(chosen)) {
        const expected = `${event.node} places ${actor} on ${allowed.join(' or ') || 'no node'}, since its placement is ${strategy}`;
        return violationAt(event, expected, `it ignores placement: it chooses ${chosen ?? 'none'}`);
      }
      const earlier = before?.choice.candidates.find(({ node }) => node === before.choice.chosen);
      const now = candidates.find(({ node }) => node === earlier?.node);
      if (earlier === undefined || now === undefined || now.count > earlier.count) return undefined;
      const expected = `${event.node} counts the actor that it has just placed on ${now.node}`;
      return violationAt(event, expected, `it ignores placement: it counts ${now.count} there, as before`, undefined, [
        before?.event.index,
      ]);
    };
    return { on: { 'node.list': (_, event) => void latest.delete(localKey(event)), 'probe.placed': judge } };
  },
};

/** This needs no probe, and so also shows a node that does not consult its strategy. */
const spreadsActors: Rule = {
  id: PLACEMENT,
  what: 'keeps new actors with affinity, and takes turns with the other nodes with round-robin',
  unit: 'other',
  start(facts) {
    const strategy = facts.knobs['placement'];
    /** How many nodes each one knows of, and its last choice if that was itself. */
    const choosers = new Map<NodeId, { readonly nodes: number; kept?: number | undefined; isLearning?: boolean }>();
    /** Actors with the node that another one has chosen for them. */
    const placed = new Set<string>();
    /** Actors whose state was too new for some node. They go to the others. */
    const refused = new Set<string>();
    /** Some node may be left out of the choice. */
    let isNarrowed = false;
    const narrow = (isSo = true): undefined => void (isNarrowed ||= isSo);
    const passedOn = (event: TraceEvent, actor: string): Verdict => {
      Object.assign(choosers.get(event.node) ?? {}, { kept: undefined });
      if (strategy !== AFFINITY || refused.has(actor)) return undefined;
      const expected = `${event.node} keeps ${actor}, since its placement is affinity`;
      return violationAt(event, expected, 'it ignores placement: it chooses another node');
    };
    const kept = (event: TraceEvent, actor: string): Verdict => {
      const chooser = choosers.get(event.node);
      if (strategy !== ROUND_ROBIN || isNarrowed || chooser === undefined || chooser.nodes < 2) return undefined;
      const before = chooser.kept;
      chooser.kept = chooser.isLearning === true ? undefined : event.index;
      if (before === undefined || chooser.kept === undefined) return undefined;
      const expected = `${event.node} passes ${actor} to another of its ${chooser.nodes} nodes, since its placement is round-robin`;
      return violationAt(event, expected, 'it ignores placement: it chooses itself twice in a row', undefined, [before]);
    };
    return {
      on: {
        'node.register': ({ capacity }) => narrow(capacity < CAPACITY_MIN),
        'claim.commit': (claim) => narrow(2 * claim.count > claim.capacity),
        'activate.fail': ({ actor, code }) => void (code === 'node-unavailable' && refused.add(actor) && narrow()),
        'node.avoid': () => narrow(),
        'node.stop': () => narrow(),
        'node.list': ({ nodes }, { node }) => void (choosers.get(node)?.nodes !== nodes && choosers.set(node, { nodes })),
        // Only members get actors, and a node learns of a new one some rounds later.
        'probe.placed'({ candidates }, event): undefined {
          const chooser = choosers.get(event.node);
          const knowsAt = facts.members.changedMicros + ROUNDS_TO_LEARN * facts.settings.of(event, 'heartbeatMicros');
          if (chooser !== undefined) chooser.isLearning = candidates.length < chooser.nodes && event.at <= knowsAt;
        },
        forward: ({ place, actor, to }) => void (place && placed.add(`${actor} ${to}`)),
        'claim.read'({ decision, actor }, event) {
          if (!facts.isUndisturbed) return undefined;
          if (strategy === AFFINITY || (strategy === ROUND_ROBIN && !isNarrowed)) facts.comparisons++;
          if (decision === 'elsewhere') return passedOn(event, actor);
          return decision === 'new' && !placed.has(`${actor} ${event.node}`) ? kept(event, actor) : undefined;
        },
      },
    };
  },
};

/** A choice is made when an activation begins, and its result shows when the claim ends. */
function ofChoices(
  rule: Omit<Rule, 'start' | 'unit'>,
  direction: 'atMost' | 'atLeast',
  since: (latest: Map<string, TraceEvent>, event: TraceEvent, to: NodeId) => TraceEvent | undefined,
): Rule {
  return {
    ...rule,
    unit: 'time',
    start(facts, setting) {
      const latest = new Map<string, TraceEvent>();
      const note = (event: TraceEvent, key: string): undefined => void latest.set(localKey(event, key), event);
      return {
        on: {
          'node.list': (_, event) => note(event, 'list'),
          'node.avoid': ({ member }, event) => note(event, member),
          'node.trust': ({ member }, event) => void latest.delete(localKey(event, member)),
          'activate.start': ({ actor }, event) => note(event, actor),
          'claim.lost'({ why, actor, owner }, event) {
            const started = why === 'elsewhere' ? latest.get(localKey(event, actor)) : undefined;
            const from = since(latest, event, owner ?? '');
            if (started === undefined || from === undefined || from.index > started.index) return undefined;
            if (direction === 'atLeast') return facts.settings.atLeast(from, event, rule.what, { setting });
            return facts.isUndisturbed ? facts.settings.atMost(from, started, rule.what, { setting }) : undefined;
          },
        },
      };
    },
  };
}

const betweenLists = span({
  what: 'uses a list of nodes',
  from: { 'node.list': () => 'list' },
  to: { 'node.list': () => 'list' },
  // A node reads the list at once if it has neither the type of an actor nor a node for it.
  cancel: { 'probe.placed': ({ chosen }) => (chosen === null ? 'list' : undefined) },
  isOnlyUndisturbed: true,
});

/** Only the probe shows why a list was read early, and the deployed program has none. */
const listsAreReused: Rule = {
  ...betweenLists,
  start(...given) {
    const { on } = betweenLists.start(...given);
    let hasProbe = false;
    return {
      on: forTypesOf([on], (event) => {
        hasProbe ||= event.body.type === 'probe.placed';
        const violation = applied(on, event);
        return hasProbe ? violation : undefined;
      }),
    };
  },
};

const silenceIsForgiven: Rule = {
  what: 'avoids a suspected node when it places actors',
  unit: 'time',
  start({ members, settings, truth }, setting) {
    const nodes = new Set<NodeId>();
    /** Processes whose list has all nodes. */
    const complete = new Set<string>();
    /** By process and namespace: the other nodes that it has considered, and which therefore have the type. */
    const considered = new Map<string, Set<NodeId>>();
    /** By process and other node: the index of the last such event. */
    const lastConsidered = new Map<string, number>();
    /** Only members get actors. A process that has considered a node since both have joined knows that it is one. */
    const isKnownMember = (event: TraceEvent, node: NodeId): boolean =>
      members.all.size === 0 ||
      (members.all.get(node)?.state === 'active' &&
        [node, event.node].every(
          (one) => (members.takesPartSince(one)?.index ?? event.index) < (lastConsidered.get(localKey(event, node)) ?? 0),
        ));
    /** By process and other node. A suspicion renews the silence in every round. */
    const silences = new Map<string, TraceEvent>();
    const suspicions = new Map<string, TraceEvent>();
    const silent = (event: TraceEvent, node: NodeId): undefined => void silences.set(localKey(event, node), event);
    const judge = (event: TraceEvent, node: NodeId): Verdict => {
      const what = `places no actors on ${node}`;
      const violation = settings.atMost(silences.get(localKey(event, node)), event, what, { setting });
      const suspicion = suspicions.get(localKey(event, node));
      if (violation === undefined) return undefined;
      if (suspicion === undefined) return isKnownMember(event, node) ? violation : undefined;
      // The suspicion of a member that has come back ends without an event.
      const joined = members.takesPartSince(node);
      const troubledMicros = Math.max(truth.untilMicros(STORE_DELAYS), truth.absentMicros(event.node));
      if (joined === undefined || joined.at < suspicion.at || troubledMicros >= joined.at || truth.isSlow) return undefined;
      return settings.atMost(joined, event, what, { setting, plus: ROUNDS_TO_LEARN * settings.of(event, 'heartbeatMicros') }) && violation;
    };
    return {
      on: {
        'node.settings': (_, { node }) => void nodes.add(node),
        'node.list': (list, event) => void (list.nodes === nodes.size ? complete.add(localKey(event)) : complete.delete(localKey(event))),
        'node.avoid': ({ member }, event) => silent(event, member),
        'forward.fail': ({ to }, event) => silent(event, to),
        // It is left out for another reason now, until it has restarted and been considered again.
        'node.hear-stop'({ member }, event): undefined {
          for (const [key, known] of considered) if (key.startsWith(localKey(event, ''))) known.delete(member);
        },
        'heartbeat.suspect': ({ member }, event) => void suspicions.set(localKey(event, member), event),
        'heartbeat.trust'({ member }, event) {
          suspicions.delete(localKey(event, member));
          return silent(event, member);
        },
        'probe.placed'({ actor, candidates }, event) {
          const known = considered.getOrInsertComputed(localKey(event, actor.slice(0, actor.indexOf(':'))), () => new Set<NodeId>());
          for (const { node } of candidates) {
            if (node !== event.node) known.add(node);
            lastConsidered.set(localKey(event, node), event.index);
          }
          const leftOut = complete.has(localKey(event)) ? [...known].filter((node) => !candidates.some((one) => one.node === node)) : [];
          return leftOut.flatMap((node) => judge(event, node) ?? [])[0];
        },
      },
    };
  },
};

export const PLACEMENT_PROMISES = {
  capacity: {
    atMost: [count(undefined, 'actors', () => ({ 'claim.commit': (claim) => claim.count }))],
    atLeast: RETIRED,
  },
  placement: { atMost: [choosesByStrategy], atLeast: [spreadsActors] },
  nodeListMicros: {
    atMost: [ofChoices({ id: PERIODS, what: 'uses a list of nodes' }, 'atMost', (latest, event) => latest.get(localKey(event, 'list')))],
    atLeast: [listsAreReused],
  },
  suspectMicros: {
    atMost: [silenceIsForgiven],
    atLeast: [
      ofChoices({ id: WAITS, what: 'places no actors on a silent node' }, 'atLeast', (latest, event, to) =>
        latest.get(localKey(event, to)),
      ),
    ],
  },
} satisfies Promises;
