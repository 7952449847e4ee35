/**
 * A ledger as its clients see it: accounts, transfers to and from other ledgers, and a receipt for every change. Repeating a step of a
 * transfer changes nothing, which distinguishes it from the plain ledger of `object-models.ts`.
 */
import { readsCanFollow } from './append-only.js';
import type { SequentialModel } from '../../../src/checkers/linearizability/sequential-model.js';

export type ReceiptLedgerInput = { readonly ledger: string } & (
  | { readonly kind: 'open'; readonly accounts: Readonly<Record<string, number>> }
  | { readonly kind: 'move'; readonly op: string; readonly from: string; readonly to: string; readonly amount: number }
  /** The three steps of a transfer. Each may be retried. */
  | { readonly kind: 'send' | 'receive'; readonly op: string; readonly account: string; readonly amount: number }
  | { readonly kind: 'settle'; readonly op: string }
  | { readonly kind: 'balance'; readonly account: string }
  | { readonly kind: 'audit' }
);

export type ReceiptLedgerOutput =
  | { readonly kind: 'done' }
  /** The account has too little money, or does not exist. */
  | { readonly kind: 'refused' }
  | { readonly kind: 'opened'; readonly already: boolean }
  | { readonly kind: 'balance'; readonly amount: number | null }
  | { readonly kind: 'audit'; readonly done: readonly string[]; readonly balances: readonly (readonly [string, number])[] };

export interface ReceiptLedgerState {
  /** Names of the operations that were carried out, with `OPENED` and `settled(op)`. */
  readonly done: ReadonlySet<string>;
  readonly balances: ReadonlyMap<string, number>;
}

/** Cannot be the name of an operation, because those contain no space. */
export const OPENED = 'the opening';
/** Says that the money of a transfer has arrived. */
export const settled = (op: string): string => `${op} settled`;

export const sortedBalances = (balances: Iterable<readonly [string, number]>): readonly (readonly [string, number])[] =>
  [...balances].sort(([a], [b]) => (a < b ? -1 : a > b ? 1 : 0));

const DONE: ReceiptLedgerOutput = { kind: 'done' };

/** Changes the balances, unless an account is missing or would be overdrawn. */
function book(
  state: ReceiptLedgerState,
  receipt: string,
  changes: readonly (readonly [string, number])[],
): { state: ReceiptLedgerState; output: ReceiptLedgerOutput } {
  const balances = new Map(state.balances);
  for (const [account, amount] of changes) {
    const balance = balances.get(account);
    if (balance === undefined || balance + amount < 0) return { state, output: { kind: 'refused' } };
    balances.set(account, balance + amount);
  }
  return { state: { done: new Set(state.done).add(receipt), balances }, output: DONE };
}

export const receiptLedgerModel: SequentialModel<ReceiptLedgerState, ReceiptLedgerInput, ReceiptLedgerOutput> = {
  name: 'ledger with receipts',
  initial: () => ({ done: new Set(), balances: new Map() }),
  apply(state, input) {
    const { done, balances } = state;
    switch (input.kind) {
      case 'open': {
        if (done.has(OPENED)) return { state, output: { kind: 'opened', already: true } };
        const opened = { done: new Set(done).add(OPENED), balances: new Map(Object.entries(input.accounts)) };
        return { state: opened, output: { kind: 'opened', already: false } };
      }
      case 'move':
        return book(state, input.op, [
          [input.from, -input.amount],
          [input.to, input.amount],
        ]);
      case 'send':
      case 'receive':
        if (done.has(input.op)) return { state, output: DONE };
        return book(state, input.op, [[input.account, input.kind === 'send' ? -input.amount : input.amount]]);
      case 'settle':
        // There is nothing to settle before the money was sent.
        if (!done.has(input.op)) return { state, output: DONE };
        return { state: { done: new Set(done).add(settled(input.op)), balances }, output: DONE };
      case 'balance':
        return { state, output: { kind: 'balance', amount: balances.get(input.account) ?? null } };
      case 'audit':
        return { state, output: { kind: 'audit', done: [...done].sort(), balances: sortedBalances(balances) } };
    }
  },
  agrees: (specified, seen) => JSON.stringify(specified) === JSON.stringify(seen),
  fingerprint: ({ done, balances }) => JSON.stringify([[...done].sort(), sortedBalances(balances)]),
  leadsOn(history) {
    const canFollow = readsCanFollow(
      history.flatMap(({ output }, operation) => (output?.kind === 'audit' ? [{ operation, items: new Set(output.done) }] : [])),
    );
    return ({ done }, isPlaced) => canFollow(done, isPlaced);
  },
  part: ({ ledger }) => ledger,
};
