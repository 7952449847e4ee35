/** Transfers and reads of all balances. A bank that drops a transfer keeps its total, so the final balances must also fit the transfers. */
import { valueText } from '../../checkers/linearizability/value-text.js';
import { isOperationFailed, OperationFailed } from '../sim.js';
import { aboutNodes, type Caller, checked, done, type Guarantee, pick } from './guarantee.js';

const ACCOUNTS = ['a', 'b', 'c'] as const;
const BALANCE = 100;
/** Two transfers can overdraw an account. */
const AMOUNT_MAX = 80;
const INITIAL = Object.fromEntries(ACCOUNTS.map((account) => [account, BALANCE]));

type Balances = Readonly<Record<string, number>>;

interface Transfer {
  readonly from: string;
  readonly to: string;
  readonly amount: number;
  outcome: 'ok' | 'failed' | 'unknown';
}

const areBalances = (value: unknown): boolean =>
  typeof value === 'object' && value !== null && !Array.isArray(value) && Object.values(value).every((one) => typeof one === 'number');

function rangeOf(account: string, transfers: readonly Transfer[]): readonly [least: number, most: number] {
  let least = BALANCE;
  let most = BALANCE;
  for (const { from, to, amount, outcome } of transfers) {
    if (outcome === 'failed' || (account !== from && account !== to)) continue;
    const change = account === to ? amount : -amount;
    if (outcome === 'ok' || change < 0) least += change;
    if (outcome === 'ok' || change > 0) most += change;
  }
  return [least, most];
}

export const bank: Guarantee<'bank', Balances> = {
  statement: 'the balances of every node follow from the transfers',
  functions: { open: null, transfer: 'transfer', read: 'read' },
  kinds: ['transfer', 'transfer', 'read'],
  model: 'jepsen-bank',
  start(system) {
    const transfers: Transfer[] = [];
    const read = (caller: Caller) =>
      caller.call('read', null, async (client) =>
        checked('read', await system.read(client), 'the balance of each account, as a number', areBalances),
      );
    return {
      async open(caller) {
        for (const account of ACCOUNTS) {
          if ((await caller.call('open', [account, BALANCE], (client) => done(system.open(account, BALANCE, client)))) === undefined)
            return false;
        }
        return true;
      },
      unready: (views) =>
        aboutNodes(views, (view) => (valueText(view) === valueText(INITIAL) ? undefined : `has ${valueText(view)} after open`)),
      async perform({ kind, key, size }, caller) {
        if (kind === 'read') return read(caller);
        const from = pick(ACCOUNTS, key);
        const to = pick(ACCOUNTS, key + 1 + (size % 2));
        const amount = 1 + (size % AMOUNT_MAX);
        const transfer: Transfer = { from, to, amount, outcome: 'unknown' };
        transfers.push(transfer);
        return caller.call('transfer', { from, to, amount }, async (client) => {
          try {
            const isDone = await system.transfer(from, to, amount, client);
            if (!checked('transfer', isDone, 'true or false', (result) => typeof result === 'boolean'))
              throw new OperationFailed('too little money');
          } catch (error) {
            if (isOperationFailed(error)) transfer.outcome = 'failed';
            throw error;
          }
          transfer.outcome = 'ok';
          return null;
        });
      },
      read,
      pending: (views) =>
        aboutNodes(views, (view) => {
          for (const account of ACCOUNTS) {
            const [[least, most], balance] = [rangeOf(account, transfers), view[account]];
            if (balance !== undefined && balance >= least && balance <= most) continue;
            return `has ${balance ?? 'nothing'} in ${account}, and the transfers allow ${least === most ? `only ${least}` : `${least} to ${most}`}`;
          }
          return undefined;
        }),
      weak: { forbids: () => true, initial: INITIAL },
    };
  },
};
