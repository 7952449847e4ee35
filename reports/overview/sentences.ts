/** The figures of an overview in words, for the terminal and the page. */
import { counted, grouped } from '../text.js';
import type { CheckedInvariant, CheckedSpec, Checks, Operations, Outcome } from './overview.js';

export const OUTCOME_WORDS: Readonly<Record<Outcome, string>> = {
  succeeded: 'succeeded',
  completed: 'got a response',
  failed: 'got an error',
  indeterminate: 'indeterminate',
  open: 'without a result',
};

const KINDS_MAX = 6;

/** `46: 39 succeeded, 7 got an error`. */
export function outcomesText({ total, outcomes }: Operations): string {
  const parts = Object.entries(OUTCOME_WORDS).flatMap(([outcome, words]) => {
    const count = outcomes[outcome as Outcome] ?? 0;
    return count === 0 ? [] : [`${grouped(count)} ${words}`];
  });
  return `${grouped(total)}: ${parts.join(', ')}`;
}

/** The most frequent kinds first. */
export function kindsText({ kinds }: Operations): string {
  const sorted = Object.entries(kinds).toSorted(([, a], [, b]) => b - a);
  const others = sorted.slice(KINDS_MAX).reduce((sum, [, count]) => sum + count, 0);
  return [
    ...sorted.slice(0, KINDS_MAX).map(([kind, count]) => `${grouped(count)} ${kind}`),
    ...(others === 0 ? [] : [counted(others, 'other')]),
  ].join(', ');
}

export const having = (invariants: readonly CheckedInvariant[], result: CheckedInvariant['result']): readonly CheckedInvariant[] =>
  invariants.filter((one) => one.result === result);

const allInvariants = ({ specs, invariants }: Checks): readonly CheckedInvariant[] => [
  ...specs.flatMap((spec) => spec.invariants),
  ...invariants,
];

/** `97 invariants hold, 21 had nothing to check`. */
export function invariantsText(invariants: readonly CheckedInvariant[]): string {
  const [holding = 0, unexercised, unknown] = (['holds', 'unexercised', 'unknown'] as const).map(
    (result) => having(invariants, result).length,
  );
  return [
    `${counted(holding, 'invariant')} ${holding === 1 ? 'holds' : 'hold'}`,
    ...(unexercised === 0 ? [] : [`${unexercised} had nothing to check`]),
    ...(unknown === 0 ? [] : [`${unknown} could not be judged`]),
  ].join(', ');
}

/** The words before and behind the specs that steps have followed, if TLC has not. */
export function smallModelWords(specs: readonly Pick<CheckedSpec, 'realValues'>[]): readonly [before: string, behind: string] {
  const small = specs.filter(({ realValues }) => realValues !== undefined).length;
  const real = specs.filter(({ realValues }) => realValues === 'with-tlc').length;
  const before = small < specs.length ? '' : small === 1 ? 'a small model of ' : 'small models of ';
  const behind = small === 0 || small === specs.length ? '' : `, ${small} as small models`;
  return [before, real === 0 ? behind : `${behind}; --tlc checks ${real} with real values`];
}

export function checksText(checks: Checks): string {
  const invariants = allInvariants(checks);
  const followed = checks.specs.filter(({ steps }) => steps > 0);
  const steps = followed.reduce((sum, spec) => sum + spec.steps, 0);
  const partial = followed.filter(({ instancesLeft }) => instancesLeft > 0).length;
  const [before, behind] = smallModelWords(followed);
  const specs = `${before}${counted(followed.length, 'TLA+ spec')}${partial === 0 ? '' : `, ${partial} only in part`}${behind}`;
  const parts = [
    ...(invariants.length === 0 ? [] : [invariantsText(invariants)]),
    ...(steps === 0 ? [] : [`${grouped(steps)} ${steps === 1 ? 'step follows' : 'steps follow'} ${specs}`]),
  ];
  return parts.length === 0 ? 'no invariant or spec, only that the run ends without an error' : parts.join('; ');
}

/** Its name in the spec if it has one, and how often a stated check held. */
export function nameOf({ id, operator = id, times }: CheckedInvariant): string {
  const name = id === 'assert' && times !== undefined ? 'sim.assert' : operator;
  return times !== undefined && times > 1 ? `${name} (${grouped(times)} times)` : name;
}

export const tlcInvariantsText = (names: readonly string[]): string => `checked only with --tlc: ${names.join(', ')}`;
