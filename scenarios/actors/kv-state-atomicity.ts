/**
 * The state and the keys of an actor must be committed together or not at all. Three clients move money in one ledger, which keeps its
 * total in the state and its accounts in keys. Many transfers exceed the balance, which the ledger notices only after it has written a key.
 * Commits conflict, fail or get no answer, and nodes die in between.
 */
import { bankActors } from '../shared/workloads/bank.js';
import { BankClient, type BankOperation } from '../shared/workloads/bank-client.js';
import { kelpieScenario } from '../shared/builders/kelpie-scenario.js';
import { allInvariantsExcept } from '../shared/builders/kelpie-system.js';
import { commitGoals } from '../shared/builders/coverage-goals.js';
import type { Scenario } from '../../src/core/scenario.js';
import { drawBurstMoments, drawOperations, pickHot, numbered, pickOther } from '../shared/workloads/draw-operations.js';

const LEDGER = 'l1';
const ACCOUNTS = numbered('a', 3);
const OPENING = 100;
const KINDS = ['move', 'move', 'move', 'move', 'balance', 'audit'] as const;

const SMALL_CHAOS_MICROS = 2_000_000;
const SMALL_MOVE = { atMicros: 0, deadlineMicros: 4_000_000, kind: 'move', ledger: LEDGER, from: 'a1' } as const;
/** A valid move and an overdraft at the same moment. */
const SMALL_OPERATIONS: readonly BankOperation[] = [
  { ...SMALL_MOVE, op: 'c1-0', client: 1, to: 'a2', amount: 10 },
  { ...SMALL_MOVE, op: 'c2-0', client: 2, to: 'a3', amount: 2 * OPENING },
];

export const kvStateAtomicity: Scenario = kelpieScenario({
  id: 'kv-state-atomicity',
  summary: 'Clients overdraw the accounts of one ledger while commits to the database fail',
  invariants: allInvariantsExcept(),
  sometimes: commitGoals,
  offers: ['process', 'schedule', 'database', 'cluster'],
  faultFactor: 2,
  knobs: { idleMicros: { min: 20_000, max: 2_000_000, normal: 300_000 } },
  targetActor: 'ledger:l1',
  program: () => ({ actors: bankActors }),
  openClient: ({ client, history }) => new BankClient(client, history),
  draw(random, chaosMicros) {
    const moments = drawBurstMoments(random.fork('moments'), random.fork('sizes').between(12, 36), chaosMicros);
    const operations = drawOperations(random, 3, moments, (own, slot): BankOperation => {
      const kind = own.pick(KINDS);
      const account = pickHot(own, ACCOUNTS);
      if (kind === 'balance') return { ...slot, kind, ledger: LEDGER, account };
      if (kind === 'audit') return { ...slot, kind, ledger: LEDGER };
      // One of three moves is certainly an overdraft, and the others may be.
      const amount = own.chance(1, 3) ? own.between(2 * OPENING, 20 * OPENING) : own.between(1, OPENING);
      return { ...slot, kind, ledger: LEDGER, from: account, to: pickOther(own, ACCOUNTS, account), amount };
    });
    return { nodes: 3, clients: 3, operations };
  },
  small: () => ({
    workload: { nodes: 3, clients: 2, operations: SMALL_OPERATIONS },
    chaosMicros: SMALL_CHAOS_MICROS,
    readyMicros: 0,
    seed: 0,
  }),
  setUp: (customer) => customer.open(LEDGER, Object.fromEntries(ACCOUNTS.map((account) => [account, OPENING]))),
  async verify(customer) {
    await customer.probe([LEDGER], ACCOUNTS);
    await customer.auditUntilAnswered(LEDGER);
  },
});
