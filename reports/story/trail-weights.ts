/** The rule for the trail of a value: its steps, and what disturbed its hosts while it was on its way. */
import type { FaultReport } from '../../src/core/run.js';
import { type FaultStart, hasFired } from '../fault-starts.js';
import { doerOf, fieldOf, type Happening, isTrouble, type Kind, patternOf } from './happenings.js';
import type { Trail } from './trail.js';
import { WEIGHT, type Weights } from './weights.js';

const STEPS_MAX = 10;
const LATEST_MAX = 3;
const NEAR_MICROS = 1_000_000;
const WORK: ReadonlySet<Kind> = new Set(['access', 'message', 'request', 'output']);

/** Each kind of step once, since a system may send its whole state again and again. A repeated value needs the second time too. */
function firstSteps({ steps, wrong }: Trail): readonly Happening[] {
  const counts = new Map<string, number>();
  return steps.filter((one) => {
    const pattern = patternOf(one);
    counts.set(pattern, (counts.get(pattern) ?? 0) + 1);
    return (counts.get(pattern) ?? 0) <= (wrong.kind === 'duplicated' ? 2 : 1);
  });
}

export function weighTrail(trail: Trail, weights: Weights, all: readonly Happening[], faults: readonly FaultReport[]): void {
  const { hosts, from, wrong, steps, reads } = trail;
  const first = firstSteps(trail);
  weights.weigh([...first.slice(0, STEPS_MAX), ...trail.arrivals.slice(0, LATEST_MAX)], WEIGHT.inFlight);
  weights.weigh(steps, WEIGHT.related);

  // What a process does with the value may have its own ids, and depends on what it is in the middle of.
  const [arrival] = trail.arrivals.filter(({ kind }) => kind !== 'access');
  const pivots = [
    ...(arrival === undefined ? [] : [[arrival, wrong.node] as const]),
    ...first.filter(({ kind }) => kind === 'output').map((one) => [one, one.host] as const),
  ];
  for (const [pivot, host] of pivots.slice(0, 2)) {
    const isOfHost = (one: Happening): boolean => [one.host, one.peer, one.kind === 'message' && fieldOf(one.event, 'to')].includes(host);
    const work = all.filter(
      (one) => WORK.has(one.kind) && isOfHost(one) && !trail.isOfClient(one) && Math.abs(one.at - pivot.at) < NEAR_MICROS,
    );
    const before = work.filter(({ index }) => index < pivot.index).slice(-2);
    weights.weighAlone([...before, ...work.filter(({ index }) => index > pivot.index).slice(0, 2)], WEIGHT.write);
  }

  const until = reads.at(-1)?.result?.index ?? Number.POSITIVE_INFINITY;
  const meanwhile = all.filter((one) => one.index > from && one.index < until && (hosts.has(one.host) || hosts.has(doerOf(one))));
  // A node that had the value may lose it in a restart: the first one after it was last seen there.
  const seenAt = reads.length > 1 && wrong.kind === 'lost' ? (reads.at(-2)?.call.index ?? from) : from;
  const strikes = meanwhile.filter(({ kind, index }) => (kind === 'strike' || kind === 'crash') && index > seenAt);
  const firstOfEach = strikes.filter((one) => strikes.find(({ host }) => host === one.host) === one);
  for (const strike of firstOfEach.slice(0, LATEST_MAX)) {
    const after = meanwhile.filter((one) => one.index > strike.index && doerOf(one) === strike.host);
    weights.weigh([strike, ...after.filter(({ kind }) => kind === 'aftermath').slice(0, 2)], WEIGHT.aftermath);
  }

  // The faults that had begun on these hosts when a step failed.
  const failedAt = steps.find(isTrouble)?.index ?? -1;
  const begun = all.filter(({ kind, index, event }) => kind === 'fault' && index < failedAt && hasFired(faults, event.body as FaultStart));
  const onHosts = begun.filter(({ host, event }) => [host, fieldOf(event, 'nodes')].flat().some((one) => hosts.has(String(one))));
  weights.weighAlone(onHosts.slice(-2), WEIGHT.write);
}
