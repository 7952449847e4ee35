/**
 * Lets a failed assertion of Kelpie's runtime report the values that it compared. The build turns `emitter.assert(a <= b, ...)` into
 * `emitter.assert((a <= b) || emitter.compared({ a: () => a, b: () => b }), ...)`, which costs nothing while it holds, and moves no line.
 * The build imports this file as it is, so it imports only packages.
 */
import { MagicString } from 'magic-string';
import { type Node, parseSync, visitorKeys } from 'oxc-parser';

const CALL = '.assert(';

/** The node and all below it, parents first. */
export function nodesIn(node: Node, found: Node[] = []): readonly Node[] {
  found.push(node);
  for (const key of visitorKeys[node.type] ?? []) {
    const below = Reflect.get(node, key) as Node | readonly (Node | null)[] | null | undefined;
    for (const child of [below].flat()) if (child) nodesIn(child, found);
  }
  return found;
}

const isConstant = (node: Node): boolean =>
  node.type === 'Literal' || node.type.includes('Function') || (node.type === 'Identifier' && node.name === 'undefined');

/** The parts of a condition whose values say why it is false. */
function operandsOf(node: Node): readonly Node[] {
  if (node.type === 'LogicalExpression' && node.operator !== '??') return [node.left, node.right].flatMap(operandsOf);
  if (node.type === 'UnaryExpression' && node.operator === '!') return operandsOf(node.argument);
  if (node.type === 'ConditionalExpression') return [node.test, node.consequent, node.alternate].flatMap(operandsOf);
  if (node.type === 'BinaryExpression') return [node.left, node.right];
  const receiver = node.type === 'CallExpression' && node.callee.type === 'MemberExpression' ? [node.callee.object] : [];
  const given = [...receiver, ...('arguments' in node ? node.arguments : [])];
  return [node, ...given.filter(({ type }) => type !== 'ThisExpression' && type !== 'SpreadElement')];
}

export function withAssertionValues(path: string, source: string): string {
  if (!source.includes(CALL)) return source;
  const textOf = ({ start, end }: Node): string => source.slice(start, end).replace(/\s+/g, ' ');
  const edited = new MagicString(source);
  for (const call of nodesIn(parseSync(path, source, { preserveParens: false }).program)) {
    if (call.type !== 'CallExpression' || call.callee.type !== 'MemberExpression') continue;
    const { object, property } = call.callee;
    const [condition] = call.arguments;
    if (condition === undefined || textOf(property) !== 'assert' || !/emitter$/i.test(textOf(object))) continue;
    const operands = operandsOf(condition).filter((node) => !isConstant(node) && !source.slice(node.start, node.end).includes('//'));
    const fields = [...new Set(operands.map(textOf))].map((text) => `${JSON.stringify(text)}: () => (${text})`);
    edited.prependRight(condition.start, '(').appendLeft(condition.end, `) || ${textOf(object)}.compared({ ${fields.join(', ')} })`);
  }
  return edited.toString();
}
