/**
 * Lets a failed assertion of Kelpie's runtime report the values that it compared. The build turns `emitter.assert(a <= b, ...)` into
 * `emitter.assert((a <= b) || emitter.compared({ a: () => a, b: () => b }), ...)`, which costs nothing while it holds, and moves no line.
 */
import { MagicString } from 'magic-string';
import { parseSync, visitorKeys } from 'oxc-parser';

const CALL = '.assert(';

const nodesIn = (node) => [
  node,
  ...(visitorKeys[node.type] ?? []).flatMap((key) => [node[key] ?? []].flat().filter(Boolean).flatMap(nodesIn)),
];

const isConstant = (node) => node.type === 'Literal' || node.type.includes('Function') || node.name === 'undefined';

/** The parts of a condition whose values say why it is false. */
function operandsOf(node) {
  if (node.type === 'LogicalExpression' && node.operator !== '??') return [node.left, node.right].flatMap(operandsOf);
  if (node.type === 'UnaryExpression' && node.operator === '!') return operandsOf(node.argument);
  if (node.type === 'ConditionalExpression') return [node.test, node.consequent, node.alternate].flatMap(operandsOf);
  if (node.type === 'BinaryExpression') return [node.left, node.right];
  const isMethod = node.type === 'CallExpression' && node.callee.type === 'MemberExpression';
  const given = isMethod ? [node.callee.object, ...node.arguments] : (node.arguments ?? []);
  return [node, ...given.filter(({ type }) => type !== 'ThisExpression' && type !== 'SpreadElement')];
}

export function withAssertionValues(path, source) {
  if (!source.includes(CALL)) return source;
  const textOf = ({ start, end }) => source.slice(start, end).replace(/\s+/g, ' ');
  const edited = new MagicString(source);
  for (const { type, callee, arguments: [condition] = [] } of nodesIn(parseSync(path, source, { preserveParens: false }).program)) {
    if (type !== 'CallExpression' || callee.property?.name !== 'assert' || !/emitter$/i.test(textOf(callee.object))) continue;
    const operands = operandsOf(condition).filter((node) => !isConstant(node) && !source.slice(node.start, node.end).includes('//'));
    const fields = [...new Set(operands.map(textOf))].map((text) => `${JSON.stringify(text)}: () => (${text})`);
    edited.prependRight(condition.start, '(').appendLeft(condition.end, `) || ${textOf(callee.object)}.compared({ ${fields.join(', ')} })`);
  }
  return edited.toString();
}
