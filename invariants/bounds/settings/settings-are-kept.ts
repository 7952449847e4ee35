/** One table of what each setting promises. A test fails if a setting is missing. */
import type { Invariant } from '../../../src/core/invariant.js';
import type { EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import type { Direction, Rule } from '../../shared/tables/bounds.js';
import type { Row } from '../../shared/tables/row.js';
import { table } from '../../shared/tables/table.js';
import { AGENT_PROMISES } from './agents.js';
import { CALL_PROMISES } from './calls.js';
import { LEASE_PROMISES } from './cluster.js';
import { JOURNAL_PROMISES } from './journal.js';
import { PLACEMENT_PROMISES } from './placement.js';
import { COOL_DOWN, COUNTS, PERIODS, PLACEMENT, type Promises, QUEUES, rulesOf, TIMEOUTS, UNDER_LEASE, WAITS } from './promises.js';
import { SANDBOX_PROMISES } from './sandboxes.js';

export const PROMISES: Promises = {
  ...CALL_PROMISES,
  ...PLACEMENT_PROMISES,
  ...LEASE_PROMISES,
  ...AGENT_PROMISES,
  ...JOURNAL_PROMISES,
  ...SANDBOX_PROMISES,
};

export const DIRECTIONS: readonly Direction[] = ['atMost', 'atLeast'];

function statementOf({ what, unit }: Rule, setting: string, direction: Direction): string {
  const bound = direction === 'atMost' ? 'an upper' : 'a lower';
  if (unit === 'time') return `The setting ${setting} gives ${bound} bound on how long a node ${what}.`;
  if (unit === 'count') return `The setting ${setting} gives a node ${bound} bound on the ${what}.`;
  return `Under the setting ${setting}, a node ${what}.`;
}

export const SETTING_ROWS: readonly Row[] = Object.entries(PROMISES).flatMap(([setting, sides]) =>
  DIRECTIONS.flatMap((direction) =>
    rulesOf(sides[direction]).map(
      (rule): Row => ({
        id: rule.id,
        statement: statementOf(rule, setting, direction),
        start: (facts) => rule.start(facts, setting, direction),
      }),
    ),
  ),
);

export const settingsAreKept: Invariant<EventBody> = table({
  id: 'settings-are-kept',
  statement: 'A node keeps to its settings: no sooner and no later, no less and no more.',
  rows: SETTING_ROWS,
  names: {
    [UNDER_LEASE]: 'A node responds from memory only while its lease on the actor is valid.',
    [TIMEOUTS]: 'A node obeys its timeouts: for calls and forwards.',
    [WAITS]:
      'A node waits as long as its settings say before it ends an idle actor, fails a member, abandons a call, forgets an agent or takes over a step.',
    [COUNTS]: 'A node accepts exactly as many calls as its settings allow, and tries as often as they say.',
    [QUEUES]:
      'Calls stay within their limits: those that wait for an actor, those that an actor makes at once, the depth of a call chain, and the hops between nodes.',
    [PERIODS]: 'In an undisturbed cluster, a node uses no outdated list of nodes.',
    [COOL_DOWN]: 'A node does not move an actor on before the cool-down after its arrival is over.',
    [PLACEMENT]:
      'In an undisturbed cluster, a node with affinity keeps new actors, and one with round-robin takes turns with the other nodes.',
  },
});
