/** The shape of an alarm: an event by which a node says that something is wrong, and the troubles that would explain it. */
import { violationAt } from '../../../src/core/invariant.js';
import type { Micros, NodeId } from '../../../src/core/ports.js';
import type { TraceEvent } from '../../../src/core/trace.js';
import type { Cause, Trouble } from '../../shared/causes.js';
import { applied, type Facts, forTypesOf, type On, type Row } from '../../shared/tables/row.js';

/** Any one of these explains an alarm, if it held within the time before it. */
export interface Causes {
  /** What the node does, after its name. */
  readonly does: string;
  /** The whole run when absent. */
  readonly withinMicros?: Micros | undefined;
  readonly troubles?: readonly Trouble[];
  /** Nodes that were down, paused or stopping. */
  readonly absent?: readonly NodeId[];
  /** Buggify points, and other causes than troubles. */
  readonly chosen?: readonly Cause[];
  /** The network is so slow that this may happen without any fault. */
  readonly isNormalIfSlow?: boolean;
}

/** A process or a message between two may be late. */
export const DELAYS: readonly Trouble[] = ['network', 'timers'];
/** The database is reached through the network. */
export const STORE_DELAYS: readonly Trouble[] = [...DELAYS, 'database'];

function hasCause({ truth }: Facts, event: TraceEvent, causes: Causes): boolean {
  const { withinMicros = Number.MAX_SAFE_INTEGER, troubles = [], absent = [], chosen = [], isNormalIfSlow = false } = causes;
  if (isNormalIfSlow && truth.isSlow) return true;
  const lastMicros = Math.max(truth.untilMicros([...troubles, ...chosen]), ...absent.map((node) => truth.absentMicros(node)));
  // A setting that the node has not reported gives NaN, and then nothing is judged.
  return !(lastMicros < event.at - withinMicros);
}

function expectedOf({ troubles = [], absent = [] }: Causes, { node }: TraceEvent): string {
  const others = absent.filter((other) => other !== node);
  const reasons = [
    ...(others.length === 0 ? [] : [`${others.join(' or ')} was down or paused`]),
    ...(troubles.length === 0 ? [] : [`a fault of the ${troubles.join(' or ')}`]),
  ];
  return `${node} does this only ${reasons.length === 0 ? 'after a fault that explains it' : `after ${reasons.join(', or after ')}`}`;
}

/** @param at gives the causes that an event needs, or undefined if it is no alarm or is explained already. */
export function alarm(statement: string, at: (facts: Facts) => On<Causes | undefined>, id?: string): Row {
  return {
    id,
    statement,
    start(facts) {
      const alarms = at(facts);
      const on = forTypesOf([alarms], (event) => {
        const causes = applied(alarms, event);
        if (causes !== undefined) facts.comparisons++;
        if (causes === undefined || hasCause(facts, event, causes)) return undefined;
        const witnesses = (causes.absent ?? []).map((node) => facts.truth.lastChangeOf(node)?.index);
        return violationAt(event, expectedOf(causes, event), `it ${causes.does}, although there was no such trouble`, undefined, witnesses);
      });
      return { on };
    },
  };
}
