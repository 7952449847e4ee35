/**
 * Tells apart the races that all begin with a read and end with a write. The tables alone do not: it takes the rows that each request overwrites,
 * and whether a request in a serial order leaves out its write.
 */
import { joined } from '../../access.js';
import type { Message, Outcome, Result } from '../../observation.js';
import type { Profile } from '../../profile.js';
import type { Objection } from '../planned-trial.js';
import { isPlainRead, type Race } from './pairs.js';

export type GapKind = 'lost update' | 'check then insert' | 'check then update' | 'write skew';

/** A check of a total or of a range, which no unique index can enforce. */
const CHECKS_SET = /\bsum\s*\(|&&|\boverlaps\b|\bbetween\b|\s[<>]=?\s.*\s[<>]=?\s/is;
/** No condition on one row, and no lock of it, protects a check of many. */
const AGGREGATE = /\b(?:count|sum)\s*\(/i;
const UPSERT = /\bdo update\b|\bon duplicate\b|^\s*replace\b/i;

interface Suspects {
  readonly culprit: Profile;
  readonly partner: Profile;
  /** The sources that have more items than after any serial order. */
  readonly grown: readonly string[];
}

const overwritesIn = ({ overwrites }: Profile, source: string): boolean => overwrites.some((item) => item.source === source);

export const shareItem = (a: Profile, b: Profile): boolean =>
  a.overwrites.some(({ shape }) => b.overwrites.some((item) => item.shape === shape));

/** Whether a serial order has less work than the race, because the culprit sees the other request's write and then leaves out its own. */
function declinesInTurn({ name, changed, result: alone }: Profile, { outcome, expected }: Objection): boolean {
  const isWork = ({ isWrite, changesNothing, writes }: Message): boolean =>
    isWrite && changesNothing !== true && changed.some((source) => writes.has(source));
  const workOf = (results: readonly Result[]): number => results.flatMap(({ messages }) => messages.filter(isWork)).length;
  const declines = ({ results }: Outcome): boolean =>
    workOf(results) < workOf(outcome.results) && results.some((one) => one.name === name && workOf([one]) < workOf([alone]));
  return expected.some(({ outcomes }) => outcomes.some(declines));
}

/** @param coarse the kind by the tables that both requests use */
export function refinedKind(coarse: GapKind, { trial }: Race, objection: Objection, { culprit, partner, grown }: Suspects): GapKind {
  const checks = culprit.touches.filter(
    (one) => (isPlainRead(one) || one.hasQuery === true) && [...one.reads].some((source) => partner.writes.has(source)),
  );
  const contested = [...joined(checks).reads].filter((source) => partner.writes.has(source) && culprit.writes.has(source));
  const overwritten = contested.filter((source) => overwritesIn(culprit, source));
  if (coarse === 'write skew' || contested.length === 0) return coarse;

  if (coarse === 'check then insert') {
    const isOnlyAdded = (source: string): boolean => contested.includes(source) && !overwritten.includes(source);
    // It uses up what it has checked, such as a code. What it then inserts may be random.
    if (shareItem(culprit, partner) && overwritten.length > 0 && !grown.some(isOnlyAdded) && declinesInTurn(culprit, objection))
      return 'check then update';
    const isAtLimit = trial.before.includes(culprit.name);
    return isAtLimit || checks.some(({ text }) => CHECKS_SET.test(text)) ? 'write skew' : coarse;
  }

  const writes = culprit.result.messages.filter((one) => one.isWrite && contested.some((source) => one.writes.has(source)));
  const onlyInserts = culprit.overwrites.length === 0 && writes.every(({ verb, text }) => verb === 'insert' && !UPSERT.test(text));
  const changeOtherItems = overwritten.some((source) => overwritesIn(partner, source)) && !shareItem(culprit, partner);
  if ((writes.length > 0 && onlyInserts) || changeOtherItems) return 'write skew';
  if (coarse === 'lost update' && !declinesInTurn(culprit, objection)) return coarse;
  return checks.every(({ text }) => AGGREGATE.test(text)) ? 'write skew' : 'check then update';
}

/** Whether both change one item, but no cell of it in common. One of them must then have written back a cell that it has only read. */
export function writesBack(culprit: Profile, partner: Profile): boolean {
  const cellsOf = ({ cells, overwrites }: Profile): readonly string[] =>
    cells.filter((path) => overwrites.some(({ source }) => path.startsWith(`${source}.`)));
  return shareItem(culprit, partner) && cellsOf(culprit).length > 0 && !cellsOf(culprit).some((path) => partner.cells.includes(path));
}
