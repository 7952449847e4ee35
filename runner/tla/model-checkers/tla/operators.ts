/** The operators of TLA+. Precedences are those of table 6 in "Specifying Systems" by Leslie Lamport. */

/** A range of precedences. Two operators conflict when their ranges overlap, unless both are the same one that associates to the left. */
export interface Operator {
  readonly name: string;
  readonly low: number;
  readonly high: number;
  readonly isLeft: boolean;
  readonly isPrefix: boolean;
}

export const INFIX = new Map<string, Operator>();
export const PREFIX = new Map<string, Operator>();

function infix(names: string, low: number, high: number, isLeft = false): void {
  for (const name of names.split(' ')) INFIX.set(name, { name, low, high, isLeft, isPrefix: false });
}
infix('=>', 1, 1);
infix('<=> \\equiv ~> -+->', 2, 2);
infix('/\\ \\/ \\land \\lor', 3, 3, true);
infix('= # /= < > <= =< >= \\leq \\geq \\in \\notin \\subset \\subseteq \\supset \\supseteq \\prec \\succ \\preceq \\succeq', 5, 5);
infix(':= ::= |- -| |= =| \\approx \\asymp \\cong \\doteq \\gg \\ll \\propto \\sim \\simeq', 5, 5);
infix('\\sqsubset \\sqsubseteq \\sqsupset \\sqsupseteq', 5, 5);
infix('\\cdot', 5, 14, true);
infix('@@', 6, 6, true);
infix(':> <:', 7, 7);
infix('\\cup \\cap \\union \\intersect', 8, 8, true);
infix('\\', 8, 8);
infix('.. ...', 9, 9);
infix('!!', 9, 13);
infix('## $ $$ ?? \\sqcap \\sqcup \\uplus', 9, 13, true);
infix('\\wr', 9, 14);
infix('+ ++ (+) \\oplus', 10, 10, true);
infix('- -- (-) \\ominus', 11, 11, true);
infix('%', 10, 11);
infix('%% | ||', 10, 11, true);
infix('\\X \\times', 10, 13, true);
infix('* ** & && \\o \\circ (.) \\odot (\\X) \\otimes \\bigcirc \\bullet \\star', 13, 13, true);
infix('/ // \\div (/) \\oslash', 13, 13);
infix('^ ^^', 14, 14);

export const POSTFIX: readonly string[] = ['^+', '^*', '^#'];

/** The name of `-` with one operand. */
export const NEGATIVE = '-.';

function prefix(names: string, low: number, high: number): void {
  for (const name of names.split(' ')) PREFIX.set(name, { name, low, high, isLeft: false, isPrefix: true });
}
prefix('~ \\lnot \\neg', 4, 4);
prefix('ENABLED UNCHANGED [] <>', 4, 15);
prefix('SUBSET UNION', 8, 8);
prefix('DOMAIN', 9, 9);
prefix('-', 12, 12);

/** Names of the same operator. */
const SAME: Readonly<Record<string, string>> = {
  '\\land': '/\\',
  '\\lor': '\\/',
  '\\union': '\\cup',
  '\\intersect': '\\cap',
  '\\times': '\\X',
  '\\circ': '\\o',
  '\\equiv': '<=>',
  '\\lnot': '~',
  '\\neg': '~',
  '/=': '#',
  '=<': '<=',
  '\\leq': '<=',
  '\\geq': '>=',
  '(+)': '\\oplus',
  '(-)': '\\ominus',
  '(.)': '\\odot',
  '(/)': '\\oslash',
  '(\\X)': '\\otimes',
  '\\forall': '\\A',
  '\\exists': '\\E',
};
export const sameName = (name: string): string => (Object.hasOwn(SAME, name) ? SAME[name] : undefined) ?? name;
