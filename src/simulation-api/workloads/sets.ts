/** The guarantees whose state is a growing set of numbers: elements, delivered messages, and effects. */
import type { Invocation } from '../../checkers/histories/history.js';
import { callsOf, type Finding } from '../../checkers/weak/weak-checker.js';
import {
  aboutNodes,
  acknowledged,
  type Caller,
  checked,
  done,
  firstMissing,
  type Guarantee,
  type Missing,
  withoutSecondNode,
} from './guarantee.js';
import { takesUpdates } from './trial-updates.js';
import type { WorkloadOperations } from './workload-types.js';

type Members = readonly number[];

const LISTED_MAX = 8;
/** Attempts of one request with the same id, each at another node. */
const ATTEMPTS_MAX = 3;
/** One in so many requests repeats the latest id, which may still be in progress. */
const REPEAT_ONE_IN = 4;

export const listed = (values: Members): string =>
  `${values.slice(0, LISTED_MAX).join(', ')}${values.length > LISTED_MAX ? ` and ${values.length - LISTED_MAX} more` : ''}`;

export const reader = (system: Pick<WorkloadOperations['set'], 'read'>) => (caller: Caller) =>
  caller.call('read', null, async (client): Promise<Members> => {
    const result = checked(
      'read',
      await system.read(client),
      'an array or a Set',
      (value) => typeof value === 'object' && Symbol.iterator in Object(value),
    );
    return checked('read', [...result], 'numbers', (members) => members.every((member) => typeof member === 'number'));
  });

const added = (invocations: readonly Invocation[]): Members => acknowledged(invocations, 'add').map(({ call }) => Number(call.value));

const lacking = (views: ReadonlyMap<string, Members>, due: Members): Missing | undefined =>
  firstMissing(views, (members) => [...new Set(due)].filter((value) => !members.includes(value)));

const complaint = (missing: Missing | undefined, how: string): string | undefined =>
  missing && `${missing.node} lacks ${listed(missing.values)}, which ${missing.values.length === 1 ? 'was' : 'were'} ${how}`;

const isSurplus = ({ kind }: Finding): boolean => kind === 'unexpected' || kind === 'aborted' || kind === 'duplicated';

export const set: Guarantee<'set', Members> = {
  statement: 'every node has every element that was acknowledged or read',
  againstRepetition: 'no read has an element twice',
  functions: { add: 'add', read: 'read' },
  kinds: ['add', 'add', 'read'],
  model: 'set-full',
  options: ['staleReads'],
  start(system, { options, next, invocations }) {
    const read = reader(system);
    const seen = (): Members => acknowledged(invocations(), 'read').flatMap(({ answer }) => answer?.value as Members);
    return {
      perform({ kind }, caller) {
        if (kind === 'read') return read(caller);
        const value = next();
        return caller.call('add', value, (client) => done(system.add(value, client)));
      },
      read,
      pending: (views) =>
        complaint(lacking(views, added(invocations())), 'acknowledged') ?? complaint(lacking(views, seen()), 'read before'),
      missing: (views) => lacking(views, added(invocations())) ?? lacking(views, seen()),
      weak: { forbids: (finding) => isSurplus(finding) || (finding.kind === 'stale' && options.staleReads !== true) },
    };
  },
};

export const broadcast: Guarantee<'broadcast', Members> = {
  statement: 'messages reach every node',
  againstRepetition: 'no node delivers a message twice',
  functions: { broadcast: 'add', read: 'read' },
  kinds: ['broadcast', 'broadcast', 'broadcast', 'read'],
  model: 'set-full',
  options: ['bestEffort'],
  start(system, { options, next, invocations, nodeCount }) {
    const read = reader(system);
    const send = (value: number, caller: Caller) => caller.call('broadcast', value, (client) => done(system.broadcast(value, client)));
    /** The node of each message that was sent after healing. */
    const probes = new Map<number, string>();
    const unheard = (views: ReadonlyMap<string, Members>): string | undefined =>
      aboutNodes(views, (members, node) => {
        const heard = new Set(members.map((value) => probes.get(value)));
        const silent = [...views.keys()].filter((other) => other !== node && takesUpdates(options, other) && !heard.has(other));
        return silent.length === 0 ? undefined : `gets no new message from ${silent.join(', ')}`;
      });
    return {
      perform: ({ kind }, caller) => (kind === 'read' ? read(caller) : send(next(), caller)),
      read,
      async probe(caller) {
        if (options.bestEffort !== true) return;
        const value = next();
        probes.set(value, caller.node);
        await send(value, caller);
      },
      pending: (views) => (options.bestEffort === true ? unheard(views) : complaint(lacking(views, added(invocations())), 'acknowledged')),
      missing: (views) => (options.bestEffort === true ? undefined : lacking(views, added(invocations()))),
      whyUndecided: () => (options.bestEffort === true ? withoutSecondNode(nodeCount) : undefined),
      weak: { forbids: isSurplus },
    };
  },
};

export const once: Guarantee<'once', Members> = {
  statement: 'every acknowledged request has had its effect',
  againstRepetition: 'no request has its effect twice',
  functions: { request: 'add', read: 'read' },
  kinds: ['request'],
  model: 'set-full',
  start(system, { next, invocations }) {
    let latest: number | undefined;
    let hasReadSet = false;
    const read = reader({
      async read(client) {
        const effects = await system.read(client);
        hasReadSet ||= effects instanceof Set;
        return effects;
      },
    });
    return {
      async perform({ size }, first) {
        const id = latest !== undefined && size % REPEAT_ONE_IN === 1 ? latest : next();
        latest = id;
        for (let attempt = 0, caller = first; attempt < ATTEMPTS_MAX; attempt++, caller = caller.atNextNode()) {
          if ((await caller.call('request', id, (client) => done(system.request(id, client)))) !== undefined) return;
        }
      },
      read,
      pending: (views) => complaint(lacking(views, added(invocations())), 'acknowledged'),
      missing: (views) => lacking(views, added(invocations())),
      whyUndecided() {
        if (hasReadSet)
          return {
            reason: 'read returns a Set, which cannot show a second effect',
            remedy: 'Return an array with one id for each effect.',
          };
        const ids = callsOf(invocations(), 'add').map(({ call }) => call.value);
        return new Set(ids).size < ids.length ? undefined : { reason: 'no id was repeated', remedy: "Raise 'operations'." };
      },
      weak: { forbids: isSurplus },
    };
  },
};
