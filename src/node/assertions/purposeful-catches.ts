/**
 * Whether a failed assertion is one of the test, and nothing catches it on purpose. A run cannot see who catches an error, so this reads the
 * code of the frames on the stack.
 */
import type { Node } from 'oxc-parser';
import { loading } from '../../sim/guard/gate.js';
import { withRealPaths } from '../../sim/hosts/stack-paths.js';
import { authorOfFile, FRAME, PLATFORM } from '../call-sites.js';
import { usersFile } from '../places/place.js';
import type { SourceFile } from '../places/source-file.js';
import { chainOf, isAssertion, isFunction, nodesIn } from './syntax.js';

/** Functions and matchers whose job is to catch the errors of what they are given. */
const CATCHER = /^(?:toThrow\w*|throws?|rejects|rejected(?:With)?|eventually|waitFor\w*|waitUntil|poll)$/;
/** An API under test may have a method with such a name too. */
const OF_TEST_TOOL = /^(?:expect|assert|vi|vitest|sim|throws|rejects)$/;
/** Vitest reports their errors itself, or tries again. */
const CATCHES_ITSELF = /^(?:soft|poll)$/;
const ASSERTION_LIBRARY = /^(?:chai|assertion-error|vitest|@vitest\/.*)$/;
/** Chai's `not.include` tries each property, and catches those errors itself. */
const TRIAL_OF_CHAI = /\bassertProperty\b[^]*\binclude\b/;
/** Services use `node:assert` too, and may well catch its errors. */
const TEST_FILE = /\.(?:test|spec|sim)\.[cm]?[jt]sx?$/;
const DECLARES_TEST = /\b(?:simTest|simulation|workload)\(/;
const CALLED_NAME = /(\w+)(?: \[as \w+\])? \(/;
const KNOWN_MAX = 1_000;

export interface Circumstances {
  readonly isOfNode: boolean;
  /** A test with generated calls catches the errors of the API, and may test a function that retries. */
  readonly isGenerated: boolean;
}

/** A call in the user's code. */
interface Site {
  readonly file: SourceFile;
  readonly node: Node;
}

interface Frame {
  readonly name: string;
  /** Of Node, of this package or of an assertion library. */
  readonly isOfTool: boolean;
  /** It only awaits what runs now. */
  readonly isAsync: boolean;
  readonly site?: Site;
}

function frameOf(line: string): Frame {
  const [, , address, row, column] = FRAME.exec(line) ?? [];
  const author = address === undefined ? PLATFORM : authorOfFile(address);
  const file = address === undefined ? undefined : usersFile(address);
  const node = file?.nodeAt(Number(row), Number(column));
  const isOfTool = author === PLATFORM || ASSERTION_LIBRARY.test(author);
  return {
    name: CALLED_NAME.exec(line)?.[1] ?? '',
    isOfTool,
    isAsync: line.startsWith('at async '),
    ...(file && node && { site: { file, node } }),
  };
}

function isCatcher(node: Node, isGenerated: boolean): boolean {
  const names = node.type === 'CallExpression' ? chainOf(node) : [];
  return names.some((name) => CATCHER.test(name)) && (!isGenerated || names.some((name) => OF_TEST_TOOL.test(name)));
}

/** Whether it lies in an argument of a catcher. */
function isGivenToCatcher({ file, node }: Site, isGenerated: boolean): boolean {
  const path = [node, ...file.ancestorsOf(node)];
  const receiver = path.findIndex((outer, nth) => 'arguments' in outer && outer.arguments.some((argument) => argument === path[nth - 1]));
  return receiver >= 0 && path.slice(receiver).some((outer) => isCatcher(outer, isGenerated));
}

/** Whether its function or its result has a name, by which a catcher gets it, or by which the test calls it with `.catch`. */
function isNamedForCatcher({ file, node }: Site, isGenerated: boolean): boolean {
  const path = file.ancestorsOf(node);
  const declaration = path.find(({ type }) => type === 'VariableDeclarator' || type === 'FunctionDeclaration');
  const [name] = declaration !== undefined && 'id' in declaration && declaration.id ? chainOf(declaration.id) : [];
  const scope = declaration && file.ancestorsOf(declaration).find(({ type }) => type === 'BlockStatement' || type === 'Program');
  const isGiven = (call: Node): boolean =>
    'arguments' in call &&
    call.arguments.some((one) => one.type === 'Identifier' && one.name === name) &&
    [call, ...file.ancestorsOf(call).slice(0, 3)].some((outer) => isCatcher(outer, isGenerated));
  const isCaught = (call: Node): boolean => !isGenerated && call.type === 'CallExpression' && chainOf(call).join() === `${name},catch`;
  return scope !== undefined && nodesIn(scope, true).some((call) => isGiven(call) || isCaught(call));
}

/** The nodes around a site, within its function. */
function surroundings({ file, node }: Site): readonly Node[] {
  const all = [node, ...file.ancestorsOf(node)];
  const end = all.findIndex(isFunction);
  return end === -1 ? all : all.slice(0, end);
}

/** The block of the nearest `try` of the same function that catches the errors of this site. */
function guardedBlock(site: Site): Node | undefined {
  const around = surroundings(site);
  return around.find((node, nth) => {
    const outer = around[nth + 1];
    return outer?.type === 'TryStatement' && outer.block === node && outer.handler !== null;
  });
}

/** Its `catch` cannot be meant for anything else. */
const onlyAsserts = (block: Node): boolean =>
  nodesIn(block, false).every((node) => node.type !== 'AwaitExpression' && (node.type !== 'CallExpression' || isAssertion(node)));

/** A loop that ends at the first success. */
function isRetried(site: Site): boolean {
  const block = guardedBlock(site);
  const isInLoop = surroundings(site).some(({ type }) => /^(?:For|While|DoWhile)Statement$/.test(type));
  return block !== undefined && isInLoop && nodesIn(block, false).some(({ type }) => /^(?:Return|Break)Statement$/.test(type));
}

/** Whether a `try` surrounds the assertion, or the calls by name that have led to it. A function that was handed over has another name. */
function isCaughtByAuthor(frames: readonly Frame[]): boolean {
  for (const [nth, { site }] of frames.entries()) {
    if (site === undefined || (nth > 0 && chainOf(site.node).at(-1) !== frames[nth - 1]?.name)) return false;
    if (guardedBlock(site) !== undefined) return true;
  }
  return false;
}

function hasCatcher(frames: readonly Frame[], isGenerated: boolean): boolean {
  return frames.some(({ name, isOfTool, site }, nth) => {
    if (site === undefined) return CATCHER.test(name) && (isOfTool || !isGenerated);
    return (nth > 0 && isCatcher(site.node, isGenerated)) || isGivenToCatcher(site, isGenerated) || isNamedForCatcher(site, isGenerated);
  });
}

function judge(stack: string, { isOfNode, isGenerated }: Circumstances): boolean | undefined {
  const all = (stack.match(/(?<=^\s+)at .*/gm) ?? []).map(frameOf);
  if (all.every(({ isOfTool, isAsync }) => isOfTool || isAsync)) return undefined;
  const frames = all.slice(all.findIndex(({ isOfTool }) => !isOfTool));
  const site = frames[0]?.site;
  if (site === undefined || TRIAL_OF_CHAI.test(stack) || chainOf(site.node).some((name) => CATCHES_ITSELF.test(name))) return false;
  if (isOfNode && !TEST_FILE.test(site.file.path) && !site.file.has(DECLARES_TEST)) return false;
  const block = guardedBlock(site);
  if (hasCatcher(frames, isGenerated) || (block !== undefined && onlyAsserts(block))) return false;
  return isGenerated || !(isCaughtByAuthor(frames) || frames.some((frame) => frame.site !== undefined && isRetried(frame.site)));
}

const known = new Map<string, boolean | undefined>();

/** Undefined if no code of the program has called it directly. @param here has the stack of the assertion. */
export function failsIfCaught(here: Error, circumstances: Circumstances): boolean | undefined {
  return loading(() => {
    const stack = withRealPaths(String(here.stack));
    const key = JSON.stringify([stack, circumstances]);
    if (known.size >= KNOWN_MAX) known.clear();
    if (!known.has(key)) known.set(key, judge(stack, circumstances));
    return known.get(key);
  });
}
