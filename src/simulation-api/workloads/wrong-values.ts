/** What the report needs to follow a lost or surplus value: the node that shows it, and the operations that concern it. */
import type { Invocation } from '../../checkers/histories/history.js';
import { type Finding, hasSucceeded } from '../../checkers/weak/weak-checker.js';
import type { WrongValue } from '../../core/run.js';
import type { Missing } from './guarantee.js';

const VALUES_MAX = 8;

/** The node at which an operation ran. */
export type NodeOf = (invocation: Invocation) => string | undefined;

/** Also those in strings and in the names of fields. */
export const numbersIn = (data: unknown): readonly number[] => (JSON.stringify(data)?.match(/\d+/g) ?? []).map(Number);

const positionsOf = (invocations: readonly (Invocation | undefined)[]): readonly number[] =>
  invocations.flatMap((one) => one?.callAt ?? []);

/** The values that the final reads lack. */
export function lostValues(
  { node, values }: Missing,
  views: ReadonlyMap<string, unknown>,
  invocations: readonly Invocation[],
  nodeOf: NodeOf,
): readonly WrongValue[] {
  const reads = invocations.filter((one) => one.call.f === 'read' && hasSucceeded(one) && nodeOf(one) === node);
  return values.slice(0, VALUES_MAX).map((value) => {
    const updates = invocations.filter(({ call }) => call.f !== 'read' && numbersIn(call.value).includes(value));
    const lastWith = reads.findLast(({ answer }) => numbersIn(answer?.value).includes(value));
    const knownAt = (lastWith ?? updates[0])?.answerAt ?? Number.POSITIVE_INFINITY;
    const firstWithout = lastWith && reads.find(({ callAt }) => callAt > knownAt);
    return {
      value,
      kind: 'lost',
      ...(node === undefined ? {} : { node }),
      holders: [...views].filter(([, view]) => numbersIn(view).includes(value)).map(([name]) => name),
      operations: positionsOf([...updates, lastWith, firstWithout]),
    };
  });
}

const KINDS: Readonly<Partial<Record<Finding['kind'], WrongValue['kind']>>> = {
  lost: 'lost',
  stale: 'lost',
  duplicated: 'duplicated',
  unexpected: 'unexpected',
  aborted: 'unexpected',
};

/** The values of the findings that are of the same kind as the first. The last operation of each shows it. */
export function valuesOfFindings(findings: readonly Finding[], nodeOf: NodeOf): readonly WrongValue[] {
  const alike = findings.filter(({ kind }) => kind === findings[0]?.kind);
  return alike.slice(0, VALUES_MAX).flatMap(({ kind: found, value, invocations }) => {
    const kind = KINDS[found];
    const last = invocations.at(-1);
    const node = last && nodeOf(last);
    if (kind === undefined || typeof value !== 'number' || node === undefined) return [];
    return [{ value, kind, node, holders: [], operations: positionsOf(invocations) }];
  });
}
