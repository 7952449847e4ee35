/** Customers move money within and between ledgers, and an operator migrates those. */
import { BankClient, type BankOperation } from '../../shared/workloads/bank-client.js';
import { drawBankOperation, migrateLedger, type MigrateOperation } from '../../shared/workloads/cluster-workload.js';
import { numbered } from '../../shared/workloads/draw-operations.js';
import type { User, WorkloadPart } from '../parts.js';
import { drawInRounds, performInTime } from './moments.js';

type BankWork = BankOperation | MigrateOperation;

const LEDGERS = numbered('l', 2);
const ACCOUNTS = numbered('a', 3);
const OPENING = Object.fromEntries(ACCOUNTS.map((account) => [account, 100]));

const customerOf = ({ client, history }: User): BankClient => new BankClient(client, history);

export const bank: WorkloadPart<BankWork> = {
  name: 'bank',
  kinds: ['move', 'transfer', 'balance', 'audit', 'migrate'],
  draw: (random, sizes) =>
    drawInRounds(random, sizes, 8, (own, slot) =>
      drawBankOperation(own, slot, { nodes: sizes.nodes, ledgers: LEDGERS, accounts: ACCOUNTS }),
    ),
  async setUp(user) {
    await Promise.all(LEDGERS.map((name) => customerOf(user).open(name, OPENING)));
  },
  perform: (user, operations) =>
    performInTime(user, operations, (operation) =>
      operation.kind === 'migrate' ? migrateLedger(user, operation) : customerOf(user).perform(operation),
    ),
  async readBack(user) {
    const customer = customerOf(user);
    await customer.probe(LEDGERS, ACCOUNTS);
    await Promise.all(LEDGERS.map((name) => customer.finishTransfers(name)));
    // Money may have moved between the ledgers since their first audits.
    for (const name of LEDGERS) await customer.auditUntilAnswered(name);
  },
};
