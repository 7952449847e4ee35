/**
 * What it means that a check returns undefined. One that consists of assertions has no result, and holds if they do. One that computes a result
 * has found nothing yet, whatever it has asserted on the way. Only its syntax says which it is.
 */
import type { Node } from 'oxc-parser';
import type { Environment } from '../../core/environment.js';
import { loading } from '../../sim/guard/gate.js';
import { library } from '../loader/libraries.js';
import { isAssertion, isFunction, nodesIn } from './syntax.js';

const VITEST_EXPECT = Symbol.for('expect-global');

interface Shape {
  /** `call`: it passes on the result of a function, which may be an assertion or a search. */
  readonly result: 'none' | 'call' | 'value';
  readonly callsAssertion: boolean;
}

/** By source. The code of a thread bounds it. */
const shapes = new Map<string, Shape>();

function resultOf(returned: Node): Shape['result'] {
  const node = returned.type === 'AwaitExpression' ? returned.argument : returned;
  if (isAssertion(node) || (node.type === 'UnaryExpression' && node.operator === 'void')) return 'none';
  // Compilers turn the call of an import into `(0, module.name)()`.
  return node.type === 'CallExpression' && ['Identifier', 'SequenceExpression'].includes(node.callee.type) ? 'call' : 'value';
}

function shapeOf(source: string): Shape {
  const parse = (text: string): Node | undefined => {
    const { program, errors } = library('oxc-parser').parseSync('check.js', text, { preserveParens: false });
    return errors.length > 0 ? undefined : nodesIn(program, true).find(isFunction);
  };
  const check = parse(`(${source})`) ?? parse(`({ ${source} })`);
  // A bound function has no source.
  if (check === undefined) return { result: 'call', callsAssertion: false };
  const body = Reflect.get(check, 'body') as Node;
  const returned =
    body.type === 'BlockStatement'
      ? nodesIn(body, false).flatMap((node) => (node.type === 'ReturnStatement' && node.argument) || [])
      : [body];
  const results = returned.map(resultOf);
  const result = (['value', 'call'] as const).find((one) => results.includes(one)) ?? 'none';
  return { result, callsAssertion: nodesIn(check, true).some(isAssertion) };
}

function assertionCalls(): number {
  const expect = Reflect.get(globalThis, VITEST_EXPECT) as { getState(): { readonly assertionCalls: number } } | undefined;
  return expect?.getState().assertionCalls ?? 0;
}

export const watchAssertions: NonNullable<Environment['watchAssertions']> = (check) => {
  const before = assertionCalls();
  return (hasFailedBefore) => {
    const source = String(check);
    const shape = shapes.get(source) ?? loading(() => shapeOf(source));
    shapes.set(source, shape);
    if (shape.result === 'value' || !(hasFailedBefore || assertionCalls() > before || shape.callsAssertion)) return false;
    return shape.result === 'none' || 'unclear';
  };
};
