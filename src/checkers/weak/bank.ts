/** Transfers between accounts, and reads of all balances. Without initial balances, the first read gives the total. */
import { UsageError } from '../../core/usage-error.js';
import { type Json, valueText } from '../linearizability/value-text.js';
import { callsOf, type Finding, hasSucceeded, type WeakChecker, withoutRead, wrongValue } from './weak-checker.js';

type Balances = Readonly<Record<string, Json>>;

const isMap = (value: Json): value is Balances => typeof value === 'object' && value !== null && !Array.isArray(value);
const totalOf = (balances: Balances): number =>
  Object.values(balances).reduce<number>((sum, one) => sum + (typeof one === 'number' ? one : 0), 0);

export const bankTotal: WeakChecker = {
  functions: ['transfer', 'read'],
  takesInitial: true,
  statement: 'the balances of every read have the same total, and none is negative',
  forbids: ['wrong-total', 'negative', 'unexpected'],
  findings({ file, invocations, initial }) {
    if (initial !== undefined && !(isMap(initial) && Object.values(initial).every((balance) => typeof balance === 'number')))
      throw new UsageError('--initial is not valid; this model needs the balance of each account, such as {0 100, 1 0}');
    const findings: Finding[] = [];
    let first = initial;
    for (const read of callsOf(invocations, 'read').filter(hasSucceeded)) {
      const { value } = read.answer;
      if (!isMap(value)) throw wrongValue(file, read.answer, 'a map from accounts to balances');
      first ??= value;
      const note = (kind: Finding['kind'], what: string): void =>
        void findings.push({ kind, value, text: `a read of ${valueText(value)} ${what}`, invocations: [read] });
      for (const [account, balance] of Object.entries(value)) {
        if (initial !== undefined && !Object.hasOwn(initial, account)) note('unexpected', `has the unknown account ${account}`);
        else if (typeof balance !== 'number') note('unexpected', `has no number for account ${account}`);
        else if (balance < 0) note('negative', `has a negative balance in account ${account}`);
      }
      if (totalOf(value) !== totalOf(first)) note('wrong-total', `has the total ${totalOf(value)}, not ${totalOf(first)}`);
    }
    return findings;
  },
  whyUndecided: withoutRead,
};
