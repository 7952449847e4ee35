/** Lists the mutants and branches of a file, and makes two copies of it: one with probes, and Stryker's with each mutant behind a switch. */
import { Instrumenter } from '@stryker-mutator/instrumenter';
import { type Node, parseSync, visitorKeys } from 'oxc-parser';
import { keyOf, type Mutant } from './mutant.js';
import { EQUAL, FALSE, Probes, TRUE } from './probes.js';

/** An outcome of an `if` or `?:`, a `case`, or a `catch`. */
export interface Branch {
  readonly file: string;
  readonly line: number;
  readonly kind: 'true' | 'false' | 'case' | 'catch';
  readonly source: string;
  readonly counter: number;
}

export interface Instrumented {
  readonly file: string;
  readonly mutants: readonly Mutant[];
  readonly branches: readonly Branch[];
  readonly nextCounter: number;
  readonly probed: string;
  /** The copy in which `__isOn(N)` switches the mutant that has the number N here, by its id. Other mutants are off. */
  switched(numbers: ReadonlyMap<string, number>): string;
}

interface Place {
  readonly node: Node;
  readonly parent: Place | undefined;
}

function placesIn(node: Node, parent?: Place): readonly Place[] {
  const place = { node, parent };
  const fields = node as unknown as Readonly<Record<string, Node | null | readonly (Node | null)[]>>;
  const children = (visitorKeys[node.type] ?? []).flatMap((key) => fields[key] ?? []);
  return [place, ...children.flatMap((child) => (child === null ? [] : placesIn(child, place)))];
}

const enclosing = (place: Place | undefined): readonly Node[] => (place === undefined ? [] : [place.node, ...enclosing(place.parent)]);

const OBSERVERS = /^(emit|count|gauge|workFailed|assert\w*)$/;

function onlyObserves(node: Node): boolean {
  if (node.type === 'BlockStatement') return node.body.length > 0 && node.body.every(onlyObserves);
  if (node.type === 'IfStatement') return onlyObserves(node.consequent) && (node.alternate === null || onlyObserves(node.alternate));
  if (node.type === 'ExpressionStatement' || node.type === 'ChainExpression') return onlyObserves(node.expression);
  if (node.type !== 'CallExpression') return false;
  const name = node.callee.type === 'MemberExpression' ? node.callee.property : node.callee;
  return (name.type === 'Identifier' || name.type === 'PrivateIdentifier') && OBSERVERS.test(name.name);
}

const defers = (node: Node): boolean => node.type.includes('Function') || (node.type === 'PropertyDefinition' && !node.static);

/** A storm is not meant to judge wording, events, metrics and assertions. A switch cannot change what has run at load. */
function isEligible(place: Place): boolean {
  const outer = enclosing(place.parent);
  return !onlyObserves(place.node) && !outer.some((node) => node.type === 'TemplateLiteral' || onlyObserves(node)) && outer.some(defers);
}

/** The nearest code that a probe can surround without changing its meaning. A method would lose `this`, and an optional chain its end. */
function probedFor(place: Place): Node {
  const { node, parent } = place;
  if (node.type === 'ForStatement' || node.type === 'ArrowFunctionExpression') return node.body;
  if (node.type === 'ExpressionStatement') return node.expression;
  if (node.type === 'ThrowStatement') return node.argument;
  if (parent === undefined) return node;
  const isLink =
    parent.node.type === 'ChainExpression' ||
    (parent.node.type === 'CallExpression' && parent.node.callee === node) ||
    (parent.node.type === 'MemberExpression' && parent.node.object === node);
  return isLink && /^(Member|Call)Expression$/.test(node.type) ? probedFor(parent) : node;
}

const ACROSS_EQUALITY: Readonly<Record<string, string>> = { '<': '<=', '<=': '<', '>': '>=', '>=': '>' };

const operatorOf = (expression: string): string | undefined => {
  const [statement] = parseSync('replacement.ts', `${expression};`).program.body;
  return statement?.type === 'ExpressionStatement' && 'operator' in statement.expression ? statement.expression.operator : undefined;
};

/** The counters of a probe that count the evaluations in which the replacement has another value. */
function differingIn(node: Node, mutator: string, replacement: string): readonly number[] {
  if (mutator === 'ConditionalExpression' && replacement === 'true') return [FALSE];
  if (mutator === 'ConditionalExpression' && replacement === 'false') return [TRUE];
  if (mutator === 'LogicalOperator' && node.type === 'LogicalExpression' && node.operator !== '??')
    return node.operator === '&&' ? [FALSE] : [TRUE];
  const across = node.type === 'BinaryExpression' ? ACROSS_EQUALITY[node.operator] : undefined;
  return mutator === 'EqualityOperator' && across !== undefined && across === operatorOf(replacement) ? [EQUAL] : [TRUE, FALSE];
}

function branchesAt({ node }: Place): readonly (readonly [Branch['kind'], Node])[] {
  if (node.type === 'SwitchCase') return node.consequent.length > 0 ? [['case', node]] : [];
  if (node.type === 'CatchClause') return [['catch', node.body]];
  if (node.type !== 'IfStatement' && node.type !== 'ConditionalExpression') return [];
  return [
    ['true', node.test],
    ['false', node.test],
  ];
}

const ignore = (): void => {};
const QUIET = { debug: ignore, info: ignore, warn: ignore, isDebugEnabled: () => false };

/** @param firstCounter the first counter that no other file uses */
export async function instrument(file: string, source: string, firstCounter: number): Promise<Instrumented> {
  const instrumenter = new Instrumenter(QUIET as unknown as ConstructorParameters<typeof Instrumenter>[0]);
  const options = { plugins: null, excludedMutations: [], ignorers: [], noHeader: true };
  const made = await instrumenter.instrument([{ name: file, content: source, mutate: true }], options);
  const places = placesIn(parseSync(file, source, { preserveParens: false }).program);
  const innermost = new Map(places.map((place) => [`${place.node.start}-${place.node.end}`, place]));
  const lineStarts = [0, ...[...source.matchAll(/\n/g)].map(({ index }) => index + 1)];
  const offsetOf = ({ line, column }: { line: number; column: number }): number => (lineStarts[line] ?? 0) + column;
  const probes = new Probes(firstCounter);

  const branches = places.flatMap(branchesAt).map(([kind, node]): Branch => {
    const line = lineStarts.findLastIndex((start) => start <= node.start) + 1;
    return { file, line, kind, source: source.slice(node.start, node.end), counter: probes.at(node) + (kind === 'false' ? FALSE : TRUE) };
  });
  const mutants = made.mutants.flatMap(({ id, location, mutatorName, replacement: bare }): readonly Mutant[] => {
    const start = offsetOf(location.start);
    const end = offsetOf(location.end);
    const place = innermost.get(`${start}-${end}`);
    if (place === undefined) throw new Error(`Stryker's mutant at ${file}:${location.start.line + 1} is no node of the syntax tree`);
    if (mutatorName === 'StringLiteral' || !isEligible(place)) return [];
    const probed = probedFor(place);
    const probe = probes.at(probed);
    const reached = [probe + TRUE, probe + FALSE];
    const replacement = /^(Logical|Equality|Arithmetic)Operator$/.test(mutatorName) ? `(${bare})` : bare;
    return [
      {
        key: keyOf({ file, start, end, replacement }, source),
        file,
        line: location.start.line + 1,
        lastLine: location.end.line + 1,
        start,
        end,
        original: source.slice(start, end),
        replacement,
        id,
        reached,
        differs: probed === place.node ? differingIn(probed, mutatorName, bare).map((counter) => probe + counter) : reached,
      },
    ];
  });
  const switched = (numbers: ReadonlyMap<string, number>): string =>
    (made.files[0]?.content ?? source)
      .replace(/stryCov_9fa48\([^)]*\)/g, '0')
      .replace(/stryMutAct_9fa48\("(\d+)"\)/g, (_, id: string) => (numbers.has(id) ? `__isOn(${numbers.get(id)})` : 'false'));
  return { file, mutants, branches, nextCounter: probes.nextCounter, probed: probes.insertInto(source), switched };
}
