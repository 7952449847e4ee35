/** Reports shrinking at the terminal: how much smaller the case is, and whether it needs each remaining part. */
import { clockTime, counted, grouped, printable } from '../../../reports/text.js';
import { isOfSimulation } from '../../../src/core/scenario-mode.js';
import { NECESSITY_SEEDS } from './case-parts.js';
import type { Necessity } from './parts-table.js';
import type { CutShort, Shrunk, Sizes } from './shrinking.js';

const WHAT_WIDTH_MAX = 90;
const LABEL_WIDTH = 16;

/** @param rows empty when that table was not made. */
export function shrunkText({ from, to, fromSeed, case: run, runs, cutShort }: Shrunk, rows: readonly Necessity[]): string {
  const changes = (Object.keys(from) as (keyof Sizes)[])
    .map((name) => sizeText(name, from, to, isOfSimulation(run)))
    .filter((text) => text !== '');
  const seed = run.seed === fromSeed ? [] : [`${'seed'.padEnd(LABEL_WIDTH)} ${fromSeed} -> ${run.seed}, which fails with a smaller case`];
  return [
    '',
    `Shrunk in ${counted(runs, 'run')}; ${cutShort === undefined ? 'nothing more can be left out' : CUT_SHORT[cutShort]}:`,
    ...[...changes, ...seed].map((text) => `  ${text}`),
    '',
    ...necessityLines(rows),
    '',
  ].join('\n');
}

const LABELS: Partial<Record<keyof Sizes, string>> = {
  chaosMicros: 'chaos phase',
  knobs: 'changed knobs',
  buggifyPoints: 'buggify points',
};

const CUT_SHORT: Readonly<Record<CutShort, string>> = {
  bound: 'a bound was reached, so a smaller case may exist',
  interrupted: 'interrupted, so a smaller case may exist',
};

function sizeText(name: keyof Sizes, from: Sizes, to: Sizes, isSimulation: boolean): string {
  if (from[name] === 0 && to[name] === 0) return '';
  // The case of a simulation has one entry for all buggify points, even if its program has none.
  if (isSimulation && name === 'buggifyPoints') return '';
  const remark = isSimulation && name === 'faults' && to.faults > 0 ? ' (one fault may strike several times)' : '';
  const text = name === 'chaosMicros' ? (micros: number): string => `${clockTime(micros)} s` : grouped;
  const label = LABELS[name] ?? name;
  return `${label.padEnd(LABEL_WIDTH)} ${text(from[name])} -> ${text(to[name])}${remark}`;
}

function necessityLines(rows: readonly Necessity[]): string[] {
  if (rows.length === 0) return ['The case was not tried without each of its parts.'];
  const parts = rows
    .map(({ what, words = what }) => words)
    .map((what) => printable(what.length > WHAT_WIDTH_MAX ? `${what.slice(0, WHAT_WIDTH_MAX - 1)}\u2026` : what));
  const here = rows.map(hereText);
  const line = (part: string, own: string, others: string): string =>
    `  ${part.padEnd(widest(parts))}  ${own.padEnd(widest([HERE, ...here]))}  ${others}`;
  return [
    'The case without each of its parts:',
    line('', HERE, `of ${NECESSITY_SEEDS} other seeds`),
    ...rows.map(({ failing }, at) =>
      line(
        parts[at] ?? '',
        here[at] ?? '',
        failing === null
          ? `not tried: ${rows[0]?.verdict.verdict === 'liveness' ? 'they take too long' : 'the case has too many parts'}`
          : failing === 0
            ? 'none fails'
            : `${failing} ${failing === 1 ? 'fails' : 'fail'}`,
      ),
    ),
  ];
}

const HERE = 'this seed';

const widest = (texts: readonly string[]): number => Math.max(...texts.map(({ length }) => length));

function hereText({ verdict, failsAlike }: Necessity): string {
  if (failsAlike) return 'fails';
  return verdict.verdict === 'pass' ? 'passes' : `fails differently: ${verdict.invariant ?? verdict.verdict}`;
}
