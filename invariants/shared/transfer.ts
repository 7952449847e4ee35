/** What clients ask of a bank, and find again in its audits. */

/** Money from an account of one ledger to an account of another. */
export type Transfer = {
  readonly op: string;
  readonly ledger: string;
  readonly account: string;
  readonly toLedger: string;
  readonly toAccount: string;
  readonly amount: number;
};
