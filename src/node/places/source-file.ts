/** Names the calls in a user's file by their code, so that a name survives moved lines, comments and formatting. */
import { readFileSync } from 'node:fs';
import { dirname, relative } from 'node:path';
import type { Node, Span } from 'oxc-parser';
import { library } from '../loader/libraries.js';
import { projectFolder } from '../loader/project-folder.js';

/** What formatters add and remove. */
const LAYOUT = /[\s'"`\\,;()]/g;
/** Source maps differ in the exact column of a frame, but agree on the nearest of these. */
const FRAME_NODE = /^(?:Call|New|Await)Expression$|Statement$|Declaration$/;

const contains = (outer: Span, inner: Span): boolean => outer.start <= inner.start && inner.end <= outer.end;
const isFunction = (node: Node): boolean => 'params' in node && 'body' in node;
const argumentsOf = (node: Node): readonly Node[] => ('arguments' in node ? node.arguments : []);

/** The constant parts of an expression that builds a string. Empty for any other node. */
function stringParts(node: Node): readonly string[] {
  if (node.type === 'TemplateLiteral') return node.quasis.map(({ value }) => value.cooked ?? '');
  if (node.type === 'BinaryExpression' && node.operator === '+') return [node.left, node.right].flatMap(stringParts);
  return node.type === 'Literal' && typeof node.value === 'string' ? [node.value] : [];
}

const isString = (node: Node): boolean => stringParts(node).length > 0;
const isLiteral = (node: Node): boolean => node.type === 'Literal' || isString(node);

function mayBuild(node: Node, message: string): boolean {
  const parts = stringParts(node);
  return /\p{L}/u.test(parts.join('')) && parts.every((part) => message.includes(part));
}

/** The argument that has built the message. The string before a callback is a name. */
export const messageIn = (call: Node, message: string): Node | undefined =>
  argumentsOf(call).some(isFunction) ? undefined : argumentsOf(call).find((argument) => mayBuild(argument, message));

export const wordingOf = (node: Node): string => stringParts(node).join(' ');

export class SourceFile {
  /** Relative to its project. */
  readonly path: string;
  readonly #text: string;
  /** In the order of the source, each before its children. */
  readonly #nodes: Node[] = [];
  readonly #parents = new Map<Node, Node | undefined>();
  /** Comments and functions. An edit inside a callback does not change the call that gets it. */
  readonly #omitted: readonly Span[];

  /** Reads the real disk. */
  constructor(file: string) {
    const { parseSync, visitorKeys } = library('oxc-parser');
    this.path = relative(projectFolder(dirname(file)), file).replaceAll('\\', '/');
    this.#text = readFileSync(file, 'utf8');
    const { program, comments } = parseSync(file, this.#text, { preserveParens: false });
    const visit = (node: Node, parent?: Node): void => {
      this.#nodes.push(node);
      this.#parents.set(node, parent);
      const children = (visitorKeys[node.type] ?? []).flatMap((key) => Reflect.get(node, key) as Node | Node[] | null);
      for (const child of children) if (child) visit(child, node);
    };
    visit(program);
    this.#omitted = [...comments, ...this.#nodes.filter(isFunction)].sort((a, b) => a.start - b.start);
  }

  /**
   * The call or statement of a stack frame, whether that has made the call or awaits it.
   * @param element the index of the promise, if the frame awaits a call such as `Promise.all`.
   */
  nodeAt(line: number, column: number, element = -1): Node | undefined {
    const start = this.#text.split('\n', line - 1).reduce((sum, { length }) => sum + length + 1, column - 1);
    const node = this.#nodes.findLast((one) => contains(one, { start, end: start + 1 }) && FRAME_NODE.test(one.type));
    if (node?.type !== 'AwaitExpression') return node;
    const [list] = argumentsOf(node.argument);
    if (element === -1 || list === undefined) return node.argument;
    const isListed = list.type === 'ArrayExpression' && list.elements.every((one) => one?.type !== 'SpreadElement');
    return (isListed ? list.elements[element] : undefined) ?? list;
  }

  /** The expression in a callback of this call that has built the string, if exactly one can have. A `return` leaves no stack. */
  originOf(text: string, call: Node): Node | undefined {
    const callbacks = argumentsOf(call).filter(isFunction);
    const inside = this.#nodes.filter((node) => callbacks.some((callback) => contains(callback, node)));
    const origins = inside.filter((node) => mayBuild(node, text) && this.#isResult(node));
    return origins.length === 1 ? origins[0] : undefined;
  }

  /**
   * Differs for any two nodes of the project. Equal calls are numbered with their count, so that a new one never inherits the name of another.
   * @param isCheck whether the node is what has failed, and no caller of that. Its message then counts only if nothing else sets it apart.
   */
  nameOf(node: Node, isCheck: boolean): string {
    const scope = this.#scopeOf(node);
    const isPeer = (one: Node): boolean => (isString(node) ? isString(one) : one.type === node.type);
    const peers = this.#nodes.filter((one) => isPeer(one) && this.#scopeOf(one) === scope);
    const condition = isCheck ? this.#conditionOf(node) : undefined;
    if (condition !== undefined && peers.every((one) => one === node || this.#conditionOf(one) !== condition))
      return [this.path, scope, condition].join('\n');
    const code = this.#codeOf(node);
    const equals = peers.filter((one) => this.#codeOf(one) === code);
    return [this.path, scope, code, equals.indexOf(node), equals.length].join('\n');
  }

  /** A call with its first argument, or for a mere message the test that leads to it. */
  #conditionOf(node: Node): string | undefined {
    const [first, second] = argumentsOf(node);
    const callee = 'callee' in node ? this.#codeOf(node.callee) : '';
    const isNamed = second !== undefined && !isLiteral(second);
    if (first !== undefined && (isNamed || !isLiteral(first))) return callee + this.#codeOf(first);
    // The literal of any other call is what it expects, as in `toBe(1)`.
    const isMessage = node.type === 'NewExpression' || (first === undefined ? this.#isResult(node) : this.#codeOf(first) === 'false');
    for (const outer of isMessage ? this.ancestorsOf(node) : []) {
      if (isFunction(outer)) break;
      if ('alternate' in outer) return [callee, this.#codeOf(outer.test), contains(outer.consequent, node)].join();
      if (outer.type === 'LogicalExpression' && contains(outer.right, node)) return callee + this.#codeOf(outer.left);
    }
    return undefined;
  }

  #isResult(node: Node): boolean {
    const outer = this.ancestorsOf(node).find(({ type }) => type !== 'ConditionalExpression' && type !== 'LogicalExpression');
    return outer?.type === 'ReturnStatement' || outer?.type === 'ArrowFunctionExpression';
  }

  /** The functions around a node. A callback has the string that its call begins with, such as the name of a simulation or a route. */
  #scopeOf(node: Node): string {
    const names = this.ancestorsOf(node).flatMap((outer) => {
      if (!isFunction(outer)) return [];
      const owner = outer.type === 'FunctionDeclaration' ? outer : (this.#parents.get(outer) ?? outer);
      if ('key' in owner) return [owner.key];
      return 'id' in owner ? (owner.id ?? []) : argumentsOf(owner).slice(0, 1).filter(isLiteral);
    });
    return names.map((name) => this.#codeOf(name)).join();
  }

  has(pattern: RegExp): boolean {
    return pattern.test(this.#text);
  }

  /** The nearest first. */
  ancestorsOf(node: Node): readonly Node[] {
    const parent = this.#parents.get(node);
    return parent === undefined ? [] : [parent, ...this.ancestorsOf(parent)];
  }

  #codeOf(node: Span): string {
    let code = '';
    let at = node.start;
    for (const { start, end } of this.#omitted) {
      if (start < at || end > node.end) continue;
      code += this.#text.slice(at, start);
      at = end;
    }
    return (code + this.#text.slice(at, node.end)).replace(LAYOUT, '');
  }
}
