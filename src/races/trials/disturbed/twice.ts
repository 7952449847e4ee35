/** Recognizes work that was done twice: beyond the undisturbed state, the same item is added again, or a number changes by the same amount again. */
import type { Fact } from '../../facts.js';
import { type Change, changesBetween, growthOf } from '../../judge/changes.js';
import type { Judge } from '../../judge/judge.js';
import { type Leaf, unique } from '../../judge/paths.js';
import type { Outcome } from '../../observation.js';
import { isRead } from '../../sources.js';

function repeats(extra: Change, work: readonly Change[], keyOf: (leaf: Leaf) => string): boolean {
  const inSource = work.filter(({ source }) => source === extra.source);
  if (extra.before.length === 0) {
    const added = new Set(inSource.flatMap(({ after }) => after.map(keyOf)));
    return extra.after.every((leaf) => added.has(keyOf(leaf)));
  }
  const growth = growthOf(extra);
  if (extra.path === extra.source || growth === undefined) return false;
  // The work may have created the item that has the number.
  const isCreated = inSource.some(({ path }) => path === extra.source);
  const usual = inSource.find(({ path }) => path === extra.path) ?? (isCreated ? { ...extra, before: [], after: extra.before } : undefined);
  return growth !== 0 && usual !== undefined && growthOf(usual) === growth;
}

/**
 * The sources in which an outcome has its work more often than every undisturbed run.
 * @param before the state without that work
 */
export function doneTwiceIn(outcome: Outcome, before: readonly Fact[], judge: Judge): readonly string[] {
  const { comparer } = judge;
  const { results: done, state } = outcome;
  const keyOf = (leaf: Leaf): string => `${leaf.path} ${comparer.shapeOf(leaf)}`;
  const workOf = (serial: Outcome): readonly Change[] => changesBetween(before, serial.state, comparer);
  // A second item may differ from the first, as by its serial number.
  const ofSecond = judge.outcomesOf([...done, ...done]).flatMap(workOf);

  const [first = [], ...others] = judge.outcomesOf(done).map((once) => {
    const leniency = { hasAttempts: true, interruption: { first: outcome, state, done } };
    const { own, serial } = judge.excused({ own: state, serial: once.state }, leniency);
    const work = workOf(once);
    const extras = changesBetween(serial, own, comparer).filter(({ source }) => !isRead(source));
    const ofBoth = [...work, ...ofSecond.filter(({ source }) => work.some((change) => change.source === source))];
    return extras.filter((extra) => repeats(extra, ofBoth, keyOf)).map(({ source }) => source);
  });
  return unique(first.filter((source) => others.every((sources) => sources.includes(source))));
}
