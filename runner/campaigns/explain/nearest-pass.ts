/** Finds the passing run that differs least from a failing one: it has one fault less, or two requests in the other order. */
import { doerOf, type Happening, rootOf } from '../../../reports/story/happenings.js';
import { actorOf, type Race } from '../../../reports/story/races.js';
import { Selection } from '../../../reports/story/selection.js';
import type { PassingRun } from '../../../reports/story/tell.js';
import type { HeldLink } from '../../../src/core/hosts.js';
import type { Micros } from '../../../src/core/ports.js';
import type { FaultDraw, Run } from '../../../src/core/run.js';
import { roughly, type TraceEvent } from '../../../src/core/trace.js';
import { nameOf } from './suspects.js';
import type { Budgeted, Variation } from '../../runs/reruns.js';

const TRIES_MAX = 4;
/** The other work goes on a little after its write, and commits. */
const MARGIN_MICROS: Micros = 1_000;

interface Candidate {
  readonly variation: Variation;
  readonly change: string;
}

/** Changes the order of the work in a run by holding back messages. */
class Orders {
  readonly #selection: Selection;
  readonly #all: readonly Happening[];

  constructor(selection: Selection) {
    this.#selection = selection;
    this.#all = selection.happenings.all;
  }

  candidates(): readonly Candidate[] {
    const { mainRaces } = this.#selection;
    const moments = [...new Set(this.#selection.chosen().map(({ at }) => at))].filter((at) => at < (mainRaces[0]?.write.at ?? Infinity));
    const redrawn = moments
      .toReversed()
      .filter((_, nth) => nth % 2 === 1)
      .slice(0, TRIES_MAX)
      .map((at) => ({
        variation: { redraw: { afterMicros: Math.max(0, at - 1), nth: 0 } },
        change: `with other timing from ${roughly(at)} on`,
      }));
    return [...this.#oneAfterAnother(), ...mainRaces.toReversed().flatMap((race) => this.#swaps(race)), ...redrawn];
  }

  /** From the moment at which the message that begins this work was sent. */
  #held(work: Happening, untilMicros: Micros): readonly HeldLink[] {
    const { trace } = this.#selection.happenings;
    const { peer, host, event } = work;
    let sent = trace[event.cause];
    while (sent !== undefined && sent.node !== peer) sent = trace[sent.cause];
    return peer === undefined || sent === undefined || untilMicros <= work.at
      ? []
      : [{ from: peer, to: host, fromMicros: sent.at, untilMicros }];
  }

  #delaying(work: Happening, untilMicros: Micros): readonly Candidate[] {
    const what = work.kind === 'request' ? `${work.request} from ${work.peer} reaches` : `the messages of ${work.peer} reach`;
    const change = `if ${what} ${work.host} ${roughly(untilMicros - work.at)} later`;
    return this.#held(work, untilMicros).map((link) => ({ variation: { heldLinks: [link] }, change }));
  }

  /** When the request of a write ends, or else its transaction. */
  #endOf(write: Happening): Micros {
    const last =
      rootOf(write)?.response ??
      this.#selection.bars.find(({ kind, statements }) => kind === 'transaction' && statements.includes(write))?.statements.at(-1);
    return Math.max(write.at, last?.at ?? 0) + MARGIN_MICROS;
  }

  #swaps({ data, read, other, write }: Race): readonly Candidate[] {
    const beginningOf = (one: Happening): Happening => rootOf(one) ?? one;
    if (other.note?.kind === 'expiry') {
      const first = this.#all.find(
        (one) => actorOf(one) === actorOf(read) && one.index > beginningOf(read).index && one.reads.includes(data),
      );
      // The same race may come again later in the run, so there are several delays.
      return [1, 10, 100].flatMap((margins) => this.#delaying(first ?? read, other.at + margins * MARGIN_MICROS));
    }
    const theirs =
      this.#all.findLast((one) => one.index < other.index && one.reads.includes(data) && actorOf(one) === actorOf(other)) ?? other;
    return [...this.#delaying(beginningOf(read), this.#endOf(other)), ...this.#delaying(beginningOf(theirs), this.#endOf(write))];
  }

  /** Of three or more that race, a swap leaves two. */
  #oneAfterAnother(): readonly Candidate[] {
    const { races, mainRaces } = this.#selection;
    const involved = races.filter(({ data }) => data === mainRaces[0]?.data).flatMap(({ read, other }) => [read, other]);
    const actors = [...new Set(involved.map(actorOf))].filter((actor) => actor !== '');
    if (actors.length < 3 || actors.length > TRIES_MAX) return [];
    const work = this.#all.filter((one) => actors.includes(actorOf(one)) && one.peer !== undefined);
    const firsts = work.filter((one) => work.find((each) => actorOf(each) === actorOf(one)) === one);
    const begin = work[0]?.at ?? 0;
    const length = 2 * ((work.at(-1)?.at ?? 0) - begin) + MARGIN_MICROS;
    const heldLinks = firsts.flatMap((first, nth) => this.#held(first, begin + nth * length));
    return [
      { variation: { heldLinks }, change: `if the work of ${[...new Set(firsts.map(doerOf))].join(', ')} comes one after the other` },
    ];
  }
}

const without = (faults: readonly FaultDraw[]): Candidate => ({
  variation: { disabled: faults.map(({ label }) => label) },
  change: `without ${[...new Set(faults.map(nameOf))].join(' and ')}`,
});

/** Other faults may lead to the same failure. Leaving out only the later ones keeps the runs equal up to the fault. */
function fewerFaults(run: Run, trace: readonly TraceEvent[], needed: readonly FaultDraw[]): readonly Candidate[] {
  const beginOf = ({ label }: FaultDraw): number =>
    trace.find(({ body }) => body.type === 'fault' && Reflect.get(body, 'label') === label)?.index ?? Infinity;
  const fromThenOn = (fault: FaultDraw): Candidate => {
    const later = run.case.faults.filter((other) => beginOf(other) >= beginOf(fault));
    return { variation: without(later).variation, change: `without ${nameOf(fault)} and the faults after it` };
  };
  return [...needed.slice(0, TRIES_MAX).flatMap((fault) => [without([fault]), fromThenOn(fault)]), without(needed)];
}

/** @param needed the faults that the failure needs or may need, the likeliest first. */
export async function nearestPass(
  run: Run,
  trace: readonly TraceEvent[],
  needed: readonly FaultDraw[],
  runs: Budgeted,
): Promise<PassingRun | undefined> {
  const candidates =
    needed.length === 0 ? new Orders(new Selection(run, trace, { needed: [] })).candidates() : fewerFaults(run, trace, needed);
  for (const { variation, change } of candidates) {
    if ((await runs.verdict(variation))?.verdict !== 'pass') continue;
    const passing = await runs.trace(variation);
    return passing && { change, trace: passing, isRetimed: variation.redraw !== undefined };
  }
  const plain = runs.passing().find(({ disabled }) => disabled?.length === run.case.faults.length);
  const passing = plain && (await runs.trace(plain));
  return passing && { change: 'without faults', trace: passing };
}
