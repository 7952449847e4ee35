/**
 * Money is transferred between ledgers, with three commits for each transfer. Clients that get no answer send the same request again,
 * others use the same accounts at the same time, and some transfers exceed the balance. However often a step is repeated, and on whichever
 * node, the money must leave once and arrive once.
 */
import type { KelpieParts } from '../src/kelpie/parts.js';
import { bankActors } from './workloads/bank.js';
import { BankClient, type BankOperation } from './workloads/bank-client.js';
import { kelpieScenario } from './builders/kelpie-scenario.js';
import { allInvariantsExcept } from './builders/kelpie-system.js';
import { callGoals, commitGoals, seen } from './builders/coverage-goals.js';
import type { Scenario } from '../src/core/scenario.js';
import { drawBurstMoments, drawOperations, pickHot, numbered, pickOther } from './workloads/draw-operations.js';

const LEDGERS = numbered('l', 3);
const ACCOUNTS = numbered('a', 2);
const OPENING = 100;
const KINDS = ['insist', 'insist', 'insist', 'transfer', 'transfer', 'audit'] as const;

export const ledger: Scenario<KelpieParts> = kelpieScenario({
  id: 'ledger',
  summary: 'Money is transferred between ledgers, and clients repeat transfers that got no response',
  invariants: allInvariantsExcept(),
  sometimes: {
    'repeated request answered from its record': callGoals['repeated request answered from its record'],
    'repeated request joined to the one under way': callGoals['repeated request joined to the one under way'],
    'client left without knowing': callGoals['client left without knowing'],
    'unknown commit found applied': commitGoals['unknown commit found applied'],
    'call of an actor failed': seen('call.end', ({ outcome }) => outcome !== 'ok'),
  },
  targetActor: 'ledger:l1',
  program: () => ({ actors: bankActors }),
  openClient: ({ client, history }) => new BankClient(client, history),
  draw(random, chaosMicros) {
    const moments = drawBurstMoments(random.fork('moments'), random.fork('sizes').between(8, 20), chaosMicros);
    const operations = drawOperations(random, 3, moments, (own, slot): BankOperation => {
      const kind = own.pick(KINDS);
      const from = pickHot(own, LEDGERS);
      if (kind === 'audit') return { ...slot, kind, ledger: from };
      const amount = own.chance(1, 5) ? own.between(2 * OPENING, 20 * OPENING) : own.between(1, OPENING);
      return {
        ...slot,
        kind,
        ledger: from,
        account: pickHot(own, ACCOUNTS),
        toLedger: pickOther(own, LEDGERS, from),
        toAccount: pickHot(own, ACCOUNTS),
        amount,
      };
    });
    return { nodes: 3, clients: 3, operations };
  },
  async setUp(customer) {
    const opening = Object.fromEntries(ACCOUNTS.map((account) => [account, OPENING]));
    await Promise.all(LEDGERS.map((name) => customer.open(name, opening)));
  },
  async verify(customer) {
    await Promise.all(LEDGERS.map((name) => customer.finishTransfers(name)));
    await customer.probe(LEDGERS, ACCOUNTS);
    // Read all ledgers again: money may have moved between them during `finishTransfers`.
    for (const name of LEDGERS) await customer.auditUntilAnswered(name);
  },
});
