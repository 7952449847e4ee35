/** The lines, functions, branches and `catch` blocks of a source file, each with how often it ran. */
import type { Node } from 'oxc-parser';
import { library } from '../../src/node/loader/libraries.js';
import { counterOf, type FileCounts, lineStarts, positionOf } from './counts.js';

interface Counted {
  readonly line: number;
  readonly count: number;
}

export interface FileCoverage {
  readonly lines: ReadonlyMap<number, number>;
  readonly functions: readonly (Counted & { readonly name: string })[];
  /** Each decision with the counts of its outcomes. */
  readonly branches: readonly { readonly line: number; readonly counts: readonly number[] }[];
  readonly catches: readonly Counted[];
}

const STATEMENT = /^(?:(?!Block|Empty)\w+Statement|VariableDeclaration)$/;
const FUNCTION = /^(?:FunctionDeclaration|FunctionExpression|ArrowFunctionExpression)$/;

function nameOf(node: Node, parent: Node | undefined): string | undefined {
  const owner = parent !== undefined && 'key' in parent ? parent.key : parent?.type === 'VariableDeclarator' ? parent.id : undefined;
  const id = ('id' in node ? node.id : undefined) ?? owner;
  return id !== undefined && 'name' in id && typeof id.name === 'string' ? id.name : undefined;
}

export function fileCoverage(path: string, source: string, counts: FileCounts): FileCoverage {
  const { parseSync, visitorKeys } = library('oxc-parser');
  const starts = lineStarts(source);
  const counter = counterOf(counts);
  const lineOf = ({ start }: Node): number => starts.findLastIndex((one) => one <= start) + 1;
  const countOf = (node: Node): number => counter(positionOf(lineOf(node), node.start - (starts[lineOf(node) - 1] ?? 0)));
  const counted = (node: Node, at: Node = node): Counted => ({ line: lineOf(node), count: countOf(at) });
  const lines = new Map<number, number>();
  const functions: FileCoverage['functions'][number][] = [];
  const branches: FileCoverage['branches'][number][] = [];
  const catches: Counted[] = [];

  function outcomesOf(node: Node): readonly number[] | undefined {
    if (node.type === 'SwitchStatement') return node.cases.map((one) => countOf(one.consequent[0] ?? one));
    if (node.type === 'LogicalExpression') return [countOf(node.left), countOf(node.right)];
    if (node.type !== 'IfStatement' && node.type !== 'ConditionalExpression') return undefined;
    const taken = countOf(node.consequent);
    return [taken, node.alternate === null ? Math.max(0, countOf(node) - taken) : countOf(node.alternate)];
  }

  function visit(node: Node, parent?: Node): void {
    if ('declare' in node && node.declare) return;
    const isBody = parent?.type === 'ArrowFunctionExpression' && parent.body === node && node.type !== 'BlockStatement';
    if (STATEMENT.test(node.type) || isBody) lines.set(lineOf(node), Math.max(lines.get(lineOf(node)) ?? 0, countOf(node)));
    if (FUNCTION.test(node.type) && 'body' in node && node.body !== null)
      functions.push({ name: nameOf(node, parent) ?? `(anonymous_${functions.length})`, ...counted(node, node.body as Node) });
    if (node.type === 'CatchClause') catches.push(counted(node, node.body));
    const outcomes = outcomesOf(node);
    if (outcomes !== undefined) branches.push({ line: lineOf(node), counts: outcomes });
    for (const key of visitorKeys[node.type] ?? []) {
      const children = Reflect.get(node, key) as Node | readonly (Node | null)[] | null | undefined;
      for (const child of [children].flat()) if (child !== null && child !== undefined) visit(child, node);
    }
  }
  visit(parseSync(path, source).program);
  return { lines, functions, branches, catches };
}
