/** Updates of any kind, after which all replicas must be equal. */
import { valueText } from '../../checkers/linearizability/value-text.js';
import { shownBody } from '../simulation-events.js';
import type { JsonValue } from '../sim.js';
import { aboutNodes, type Caller, checked, done, firstMissing, type Guarantee, withoutSecondNode } from './guarantee.js';
import { numbersIn } from './wrong-values.js';

/** Names two nodes that differ. */
export function disagreement(views: ReadonlyMap<string, JsonValue>): string | undefined {
  const [first, state] = [...views][0] ?? [];
  return aboutNodes(views, (view) =>
    valueText(view) === valueText(state) ? undefined : `has ${shownBody(view)}, and ${first} has ${shownBody(state)}`,
  );
}

/** A `Map` or a `Set` has no fields, so any two would count as equal. */
function isJson(value: unknown): boolean {
  if (typeof value !== 'object' || value === null) return value === null || ['string', 'number', 'boolean'].includes(typeof value);
  const isPlain = Array.isArray(value) || Object.prototype.toString.call(value) === '[object Object]';
  return isPlain && Object.values(value).every((field) => field === undefined || isJson(field));
}

export const convergence: Guarantee<'convergence', JsonValue> = {
  statement: 'all nodes have the same state',
  functions: { update: null, read: null },
  kinds: ['update', 'update', 'update', 'read'],
  start(system, { next, nodeCount }) {
    const states = new Set<string>();
    const updates = new Set<number>();
    const read = (caller: Caller) =>
      caller.call('read', null, async (client) => {
        const text = valueText(checked('read', await system.read(client), 'JSON data, without a Map, a Set or a Date', isJson));
        states.add(text);
        return JSON.parse(text) as JsonValue;
      });
    return {
      perform({ kind }, caller) {
        if (kind === 'read') return read(caller);
        const value = next();
        updates.add(value);
        return caller.call('update', value, (client) => done(system.update(value, client)));
      },
      read,
      // Replicas that ignore all updates are equal too.
      pending: (views, isLast) =>
        disagreement(views) ?? (isLast && states.size === 1 ? 'no update has changed what any read returns' : undefined),
      missing(views) {
        const shown = [...new Set(numbersIn([...views.values()]))].filter((value) => updates.has(value));
        return firstMissing(views, (view) => {
          const own = new Set(numbersIn(view));
          return shown.filter((value) => !own.has(value));
        });
      },
      whyUndecided: () => withoutSecondNode(nodeCount),
    };
  },
};
