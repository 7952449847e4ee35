/** Transactions that append to lists and read them. Weak levels allow a read to miss an append, so the final reads look for each. */
import { aboutNodes, type Caller, checked, type Choice, firstMissing, type Guarantee, pick } from './guarantee.js';
import type { TransactionStep } from './workload-types.js';

const KEYS = ['x', 'y', 'z'] as const;
/** Appends and reads, each with the distance of its key from the first. Each has an append, and together they can show every anomaly. */
const SHAPES = ['a0', 'r0 a0', 'r0 a1', 'r1 a0', 'a0 a1', 'a1 a0', 'r0 r1 a0', 'r0 r1 a2', 'a0 r0 a0', 'r0 a1 r0'] as const;
/** For `singleSteps`. The append comes first, since a read that succeeds would count as a successful update. */
const SINGLE_SHAPES = ['a0', 'a0 r0', 'a0 r1'] as const;

const stepsOf = (shapes: readonly [string, ...string[]], { key, size }: Choice, next: () => number): readonly TransactionStep[] =>
  pick(shapes, size)
    .split(' ')
    .map(([f, distance]) => {
      const name = pick(KEYS, key + Number(distance));
      return f === 'a' ? ['append', name, next()] : ['r', name, null];
    });

const isList = (list: unknown): boolean => list === null || (Array.isArray(list) && list.every((value) => typeof value === 'number'));

const repeats = (steps: readonly TransactionStep[], result: readonly TransactionStep[]): boolean =>
  Array.isArray(result) &&
  result.length === steps.length &&
  steps.every(
    ([f, key, value], at) =>
      result[at]?.[0] === f && result[at][1] === key && (f === 'r' ? isList(result[at][2]) : result[at][2] === value),
  );

export const listAppend: Guarantee<'list-append', readonly TransactionStep[]> = {
  statement: 'every node has every committed append',
  functions: { transact: 'txn' },
  kinds: ['transact'],
  model: 'list-append',
  options: ['consistency', 'singleSteps'],
  start(system, { options: { singleSteps = false }, next }) {
    const committed: TransactionStep[] = [];
    const transact = (steps: readonly TransactionStep[], caller: Caller) =>
      caller.call('transact', steps, async (client) => {
        // A copy, since filling in the reads is the obvious way to make the result.
        const result = await system.transact(
          steps.map((step) => [...step]),
          client,
        );
        return checked('transact', result, 'its steps, with a list of numbers in each read', () => repeats(steps, result));
      });
    /** Stops at the first transaction that is not ok. */
    async function run(steps: readonly TransactionStep[], caller: Caller): Promise<readonly TransactionStep[] | undefined> {
      const results: TransactionStep[] = [];
      for (const transaction of singleSteps ? steps.map((step) => [step]) : [steps]) {
        const result = await transact(transaction, caller);
        if (result === undefined) return undefined;
        results.push(...result);
        committed.push(...result.filter(([f]) => f === 'append'));
      }
      return results;
    }
    function lostIn(reads: readonly TransactionStep[]): readonly TransactionStep[] {
      const has = (key: string, value: number): boolean =>
        reads.some((read) => read[0] === 'r' && read[1] === key && read[2]?.includes(value));
      return committed.filter(([f, key, value]) => f === 'append' && !has(key, value));
    }
    return {
      perform: (choice, caller) => run(stepsOf(singleSteps ? SINGLE_SHAPES : SHAPES, choice, next), caller),
      read: (caller) =>
        run(
          KEYS.map((key) => ['r', key, null]),
          caller,
        ),
      pending: (views) =>
        aboutNodes(views, (reads) => {
          const [lost] = lostIn(reads);
          return lost && `lacks ${String(lost[2])} in ${lost[1]}, whose transaction has committed`;
        }),
      missing: (views) => firstMissing(views, (reads) => lostIn(reads).map(([, , value]) => Number(value))),
    };
  },
};
