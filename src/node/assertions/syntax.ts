/** Finds assertions in the syntax tree of a user's code. */
import type { Node } from 'oxc-parser';
import { library } from '../loader/libraries.js';

/** Other libraries count no calls. Compilers rename an import, so the names of methods count too. */
const ASSERTION = /^(?:(?:assert|expect)\d*|ok|equal|notEqual|(?:notS|s)trictEqual|(?:notD|d)eep(?:Strict)?Equal)$/;

export const isFunction = (node: Node): boolean => 'params' in node && 'body' in node;

export function nodesIn(node: Node, entersFunctions: boolean): readonly Node[] {
  const children = (library('oxc-parser').visitorKeys[node.type] ?? []).flatMap(
    (key) => (Reflect.get(node, key) as Node | Node[] | null) ?? [],
  );
  return children.flatMap((child) => (child && (entersFunctions || !isFunction(child)) ? [child, ...nodesIn(child, entersFunctions)] : []));
}

/** The names in `a.b(c).d`, without those in arguments. */
export function chainOf(node: Node): readonly string[] {
  if (node.type === 'Identifier') return [node.name];
  if (node.type === 'CallExpression') return chainOf(node.callee);
  if (node.type === 'MemberExpression') return [...chainOf(node.object), ...chainOf(node.property)];
  return node.type === 'SequenceExpression' ? node.expressions.flatMap(chainOf) : [];
}

export const isAssertion = (node: Node): boolean => node.type === 'CallExpression' && chainOf(node).some((name) => ASSERTION.test(name));
