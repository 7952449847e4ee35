/** Adds counts to the counters of a file that Istanbul has instrumented. */
import { compileFunction } from 'node:vm';
import { originalPositionFor, type SourceMapInput, TraceMap } from '@jridgewell/trace-mapping';
import type { Node, Program } from 'oxc-parser';
import { library } from '../../src/node/loader/libraries.js';
import { counterOf, type FileCounts, firstFrom, pointsOf, positionOf } from './counts.js';

interface Range {
  readonly start: { readonly line?: number; readonly column?: number };
}

/** What the instrumented code of a file counts in. */
interface Counters {
  readonly statementMap: Readonly<Record<string, Range>>;
  readonly fnMap: Readonly<Record<string, { readonly decl: Range; readonly loc: Range }>>;
  readonly branchMap: Readonly<Record<string, { readonly loc: Range; readonly type: string; readonly locations: readonly Range[] }>>;
  readonly s: Record<string, number>;
  readonly f: Record<string, number>;
  readonly b: Record<string, number[]>;
  readonly inputSourceMap?: SourceMapInput;
}

interface Instrumented {
  readonly file: string;
  readonly code: string;
  readonly program: Program;
}

const INCREMENT = /^cov_\w+\(\)\.([sfb])\[(\d+)\](?:\[(\d+)\])?\+\+;?$/;
const FUNCTIONS: ReadonlySet<string> = new Set(['ArrowFunctionExpression', 'FunctionExpression']);

/** Instrumented code has a function that registers its counters and returns them. */
function countersOf(code: string, body: readonly Node[]): Counters | undefined {
  const found = body.find((node) => node.type === 'FunctionDeclaration' && node.id?.name.startsWith('cov_') === true);
  if (found?.type !== 'FunctionDeclaration') return undefined;
  return compileFunction(`${code.slice(found.start, found.end)}; return ${found.id?.name}()`)() as Counters;
}

function increase(counters: Counters, [, kind, key = '', outcome]: RegExpExecArray, count: number): void {
  if (kind === 's' || kind === 'f') {
    counters[kind][key] = (counters[kind][key] ?? 0) + count;
    return;
  }
  const outcomes = counters.b[key] ?? [];
  outcomes[Number(outcome)] = (outcomes[Number(outcome)] ?? 0) + count;
}

const isSame = (a: Range['start'], b: Range['start']): boolean => a.line === b.line && a.column === b.column;

/** For Vitest 4, which gives the source map for the places that the counters list. Its map of the instrumented code is inexact. */
function addByPlaces(counters: Counters, map: TraceMap, counts: FileCounts): void {
  const counter = counterOf(counts);
  const countOf = ({ start: { line = 1, column = 0 } }: Range): number => {
    const original = originalPositionFor(map, { line, column });
    return original.line === null ? 0 : counter(positionOf(original.line, original.column));
  };
  const statements = Object.values(counters.statementMap);
  const functions = Object.values(counters.fnMap);
  for (const [key, { start }] of Object.entries(counters.statementMap)) {
    // The statement that makes a function runs even if the function does not.
    const at = functions.some(({ decl }) => isSame(decl.start, start))
      ? { ...start, column: Math.max(0, (start.column ?? 0) - ' = '.length - 1) }
      : start;
    counters.s[key] = (counters.s[key] ?? 0) + countOf({ start: at });
  }
  for (const [key, { loc }] of Object.entries(counters.fnMap)) counters.f[key] = (counters.f[key] ?? 0) + countOf(loc);
  for (const [key, { loc, type, locations }] of Object.entries(counters.branchMap)) {
    const outcomes = locations.map(countOf);
    if (type === 'if') {
      // Istanbul gives the whole statement as the place of the first outcome, and none for a missing `else`.
      const otherwise = locations[1]?.start.line === undefined ? undefined : outcomes[1];
      const first = statements[statements.findIndex(({ start }) => isSame(start, loc.start)) + 1];
      const taken = otherwise === undefined ? countOf(first ?? loc) : Math.max(0, countOf(loc) - otherwise);
      outcomes.splice(0, 2, taken, otherwise ?? Math.max(0, countOf(loc) - taken));
    }
    counters.b[key] = outcomes.map((count, at) => (counters.b[key]?.[at] ?? 0) + count);
  }
}

/** For Vitest 5, which gives only the map of the instrumented code. There each increment, such as `cov_x().s[3]++`, stands before what it counts. */
function addByIncrements(counters: Counters, { file, code, program }: Instrumented, counts: FileCounts): void {
  const points = pointsOf(file, code);
  const offsets = points.map(({ offset }) => offset);
  const counter = counterOf(counts);
  const countAt = (node: Node, shift = 0): number => {
    const point = points[firstFrom(offsets, node.start) + shift];
    return point === undefined ? 0 : counter(point.position);
  };
  const incrementIn = (node: Node): RegExpExecArray | null => INCREMENT.exec(code.slice(node.start, node.end));
  // A declared function counts its calls, which says nothing about the code around it.
  const isCounted = (node: Node): boolean => incrementIn(node) === null && node.type !== 'FunctionDeclaration';

  /** @param otherwise the count of increments that no code follows. */
  const addList = (nodes: readonly Node[], otherwise: number): void => {
    let count = otherwise;
    for (const node of nodes.toReversed()) {
      const increment = incrementIn(node);
      if (increment !== null) increase(counters, increment, count);
      else if (isCounted(node)) count = countAt(node);
    }
  };
  const countOfBlock = (block: Node): number => countAt((block.type === 'BlockStatement' && block.body.find(isCounted)) || block);
  /** Istanbul adds a block for a missing `else`, which has no source. */
  const elseCounts = new Map<Node | null, number>();

  const { Visitor } = library('oxc-parser');
  new Visitor({
    Program: (node) => addList(node.body, 0),
    IfStatement: (node) => void elseCounts.set(node.alternate, Math.max(0, countAt(node) - countOfBlock(node.consequent))),
    BlockStatement: (node) => addList(node.body, elseCounts.get(node) ?? countAt(node)),
    StaticBlock: (node) => addList(node.body, countAt(node)),
    SwitchCase: (node) => addList(node.consequent, countAt(node)),
    SequenceExpression: (node) => {
      // The expression that makes a function runs even if the function does not, so it counts as the code before it.
      const others = node.expressions.filter(({ type }) => !FUNCTIONS.has(type));
      addList(others, countAt(node, -1));
    },
  }).visit(program);
}

/** @param code as Vite has transformed the file, with its source map. */
export function addToIstanbul(file: string, code: string, counts: FileCounts): void {
  const { program } = library('oxc-parser').parseSync(file, code, { lang: 'js' });
  const counters = countersOf(code, program.body);
  if (counters === undefined) return;
  if (counters.inputSourceMap === undefined) addByIncrements(counters, { file, code, program }, counts);
  else addByPlaces(counters, new TraceMap(counters.inputSourceMap), counts);
}
