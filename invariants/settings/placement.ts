/** What the settings of placement promise. A cluster that puts all actors on one node still gives right responses. */
import { violationAt } from '../../src/core/invariant.js';
import type { NodeId } from '../../src/core/ports.js';
import type { TraceEvent } from '../../src/core/trace.js';
import type { EventBody } from '../../src/kelpie/events/kelpie-events.js';
import { getOrInsert, localKey } from '../bookkeeping/event-keys.js';
import { count, type Rule } from '../tables/bounds.js';
import type { On, Verdict } from '../tables/row.js';
import { PERIODS, PLACEMENT, type Promises, WAITS } from './promises.js';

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
    const choosers = new Map<NodeId, { readonly nodes: number; kept?: number | undefined }>();
    /** Actors with the node that another one has chosen for them. */
    const placed = new Set<string>();
    /** Some node may be left out of the choice. */
    let isNarrowed = false;
    const narrow = (isSo = true): undefined => void (isNarrowed ||= isSo);
    const passedOn = (event: TraceEvent, actor: string): Verdict => {
      Object.assign(choosers.get(event.node) ?? {}, { kept: undefined });
      if (strategy !== AFFINITY) return undefined;
      const expected = `${event.node} keeps ${actor}, since its placement is affinity`;
      return violationAt(event, expected, 'it ignores placement: it chooses another node');
    };
    const kept = (event: TraceEvent, actor: string): Verdict => {
      const chooser = choosers.get(event.node);
      if (strategy !== ROUND_ROBIN || isNarrowed || chooser === undefined || chooser.nodes < 2) return undefined;
      const before = chooser.kept;
      chooser.kept = event.index;
      if (before === undefined) return undefined;
      const expected = `${event.node} passes ${actor} to another of its ${chooser.nodes} nodes, since its placement is round-robin`;
      return violationAt(event, expected, 'it ignores placement: it chooses itself twice in a row', undefined, [before]);
    };
    return {
      on: {
        'node.register': ({ capacity }) => narrow(capacity < CAPACITY_MIN),
        'claim.commit': (claim) => narrow(2 * claim.count > claim.capacity),
        'node.avoid': () => narrow(),
        'node.stop': () => narrow(),
        'node.list': ({ nodes }, { node }) => void (choosers.get(node)?.nodes !== nodes && choosers.set(node, { nodes })),
        forward: ({ place, actor, to }) => void (place && placed.add(`${actor} ${to}`)),
        'claim.read'({ decision, actor }, event) {
          if (!facts.isUndisturbed) return undefined;
          if (decision === 'elsewhere') return passedOn(event, actor);
          return decision === 'new' && !placed.has(`${actor} ${event.node}`) ? kept(event, actor) : undefined;
        },
      },
    };
  },
};

/** At least as many as a node has: each actor that it may have claimed, until the version at which it has released it. */
function actorsWhenFull(): On<number | undefined> {
  const releasedAt = new Map<NodeId, Map<string, number>>();
  const of = (node: NodeId): Map<string, number> => getOrInsert(releasedAt, node, () => new Map());
  const mayHave = (node: NodeId, actor: string): undefined => void of(node).set(actor, Number.POSITIVE_INFINITY);
  return {
    'migrate.prepare': ({ to, actor }) => mayHave(to, actor),
    'claim.release': ({ actor, version }, { node }) => void (version >= 0 && of(node).set(actor, version)),
    'claim.commit': ({ actor }, { node }) => mayHave(node, actor),
    'claim.read'({ actor, decision, readVersion }, { node }) {
      if (decision === 'no-capacity') return [...of(node).values()].filter((version) => version > readVersion).length;
      return decision === 'existing' || decision === 'elsewhere' ? undefined : mayHave(node, actor);
    },
  };
}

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

export const PLACEMENT_PROMISES = {
  capacity: {
    atMost: [count(undefined, 'actors', () => ({ 'claim.commit': (claim) => claim.count }))],
    atLeast: [count(undefined, 'actors when it refuses one for its capacity', actorsWhenFull)],
  },
  placement: { atMost: [choosesByStrategy], atLeast: [spreadsActors] },
  nodeListMicros: {
    atMost: [ofChoices({ id: PERIODS, what: 'uses a list of nodes' }, 'atMost', (latest, event) => latest.get(localKey(event, 'list')))],
    atLeast: { unchecked: 'A node may read the list sooner, as it does when it is full.' },
  },
  suspectMicros: {
    atMost: { unchecked: 'Each further silence extends it without an event.' },
    atLeast: [
      ofChoices({ id: WAITS, what: 'places no actors on a silent node' }, 'atLeast', (latest, event, to) =>
        latest.get(localKey(event, to)),
      ),
    ],
  },
} satisfies Promises;
