/** Transfers between accounts, and reads of all balances. Without initial balances, the first read gives the total. */
import { UsageError } from '../../core/usage-error.js';
import { type Json, valueText } from '../linearizability/value-text.js';
import { type Amount, amountOf, amountText, areEqual, sumOf } from './amounts.js';
import { callsOf, type Finding, hasSucceeded, type WeakChecker, withoutRead, wrongValue } from './weak-checker.js';

type Balances = Readonly<Record<string, Json>>;

const isMap = (value: Json): value is Balances => typeof value === 'object' && value !== null && !Array.isArray(value);
const totalOf = (balances: Balances): Amount => sumOf(Object.values(balances).flatMap((one) => amountOf(one) ?? []));

export const bankTotal: WeakChecker = {
  functions: ['transfer', 'read'],
  takesInitial: true,
  statement: 'the balances of every read have the same total, and none is negative',
  forbids: ['wrong-total', 'negative', 'unexpected'],
  findings({ file, invocations, initial }) {
    if (initial !== undefined && !(isMap(initial) && Object.values(initial).every((balance) => amountOf(balance) !== undefined)))
      throw new UsageError('--initial is not valid; this model needs the balance of each account, such as {0 100, 1 0}');
    const findings: Finding[] = [];
    let expected = initial && totalOf(initial);
    for (const read of callsOf(invocations, 'read').filter(hasSucceeded)) {
      const { value } = read.answer;
      if (!isMap(value)) throw wrongValue(file, read.answer, 'a map from accounts to balances');
      const total = totalOf(value);
      expected ??= total;
      const note = (kind: Finding['kind'], what: string): void =>
        void findings.push({ kind, value, text: `a read of ${valueText(value)} ${what}`, invocations: [read] });
      for (const [account, balance] of Object.entries(value)) {
        const amount = amountOf(balance);
        if (initial !== undefined && !Object.hasOwn(initial, account)) note('unexpected', `has the unknown account ${account}`);
        else if (amount === undefined) note('unexpected', `has no number for account ${account}`);
        else if (amount.units < 0n) note('negative', `has a negative balance in account ${account}`);
      }
      if (!areEqual(expected, total, Object.keys(value).length))
        note('wrong-total', `has the total ${amountText(total)}, not ${amountText(expected)}`);
    }
    return findings;
  },
  whyUndecided: withoutRead,
  whyNothingCompared({ invocations, initial }) {
    const reads = callsOf(invocations, 'read').filter(hasSucceeded);
    if (reads.every(({ answer }) => Object.keys(answer.value ?? {}).length === 0))
      return { reason: 'no read has an account', remedy: 'Return the balance of each account from a read.' };
    if (initial !== undefined || reads.length > 1) return undefined;
    return {
      reason: 'the only read has no total to be compared with',
      remedy: 'Read before the first transfer too, or give check-history the balances with --initial.',
    };
  },
};
