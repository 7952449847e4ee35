/**
 * Money is transferred between ledgers, with three commits for each transfer. Clients that get no answer send the same request again,
 * others use the same accounts at the same time, and some transfers exceed the balance. However often a step is repeated, and on whichever
 * node, the money must leave once and arrive once.
 *
 * Beside the ledgers run the actors of `applications/`, which only their owners' rules judge.
 */
import { SECOND } from '../../src/core/time.js';
import { Reminders } from '../../src/kelpie/reminders/reminders.js';
import {
  applicationActors,
  ApplicationClient,
  drawApplicationRollout,
  drawApplications,
  drawVisits,
  type Visit,
} from '../applications/application-client.js';
import { bankActors } from '../shared/workloads/bank.js';
import { BankClient, type BankOperation } from '../shared/workloads/bank-client.js';
import { KELPIE_KNOBS, kelpieScenario } from '../shared/builders/kelpie-scenario.js';
import { allInvariantsExcept } from '../shared/builders/kelpie-system.js';
import { callGoals, commitGoals, seen } from '../shared/builders/coverage-goals.js';
import type { Scenario } from '../../src/core/scenario.js';
import { drawBurstMoments, drawOperations, pickHot, numbered, pickOther } from '../shared/workloads/draw-operations.js';

const LEDGERS = numbered('l', 3);
const ACCOUNTS = numbered('a', 2);
const OPENING = 100;
const KINDS = ['insist', 'insist', 'insist', 'transfer', 'transfer', 'audit'] as const;

/** Longer than a run without its skipped days, and shorter than a reminder fails in them. */
const KEPT_MICROS = 300 * SECOND;

/** What the applications need after the ledgers have been read. Each firing of a reminder in the skipped days takes about a second. */
const DAYS_MICROS = 60 * SECOND;

const scenario = kelpieScenario({
  id: 'ledger',
  summary: 'Ledgers, sagas, meters and profiles keep the rules of their owners through repeated keys, a rollout and two days',
  invariants: allInvariantsExcept(),
  sometimes: {
    'repeated request answered from its record': callGoals['repeated request answered from its record'],
    'repeated request joined to the one under way': callGoals['repeated request joined to the one under way'],
    'client left without knowing': callGoals['client left without knowing'],
    'unknown commit found applied': commitGoals['unknown commit found applied'],
    'call of an actor failed': seen('call.end', ({ outcome }) => outcome !== 'ok'),
  },
  targetActor: 'ledger:l1',
  knobs: {
    outcomeKeptMicros: { min: KEPT_MICROS, max: KEPT_MICROS, normal: KEPT_MICROS },
    drainMicros: { ...KELPIE_KNOBS.drainMicros, normal: KELPIE_KNOBS.drainMicros.max, isFixed: true },
  },
  program: (platform, stage) => ({ actors: [...bankActors, ...applicationActors(platform, stage)], services: [new Reminders()] }),
  openClient(context, stage) {
    const customer = new BankClient(context.client, context.history);
    const applications = new ApplicationClient(context, stage);
    const perform = (one: BankOperation | Visit): Promise<void> =>
      one.kind === 'visit' ? applications.perform(one) : customer.perform(one);
    return { customer, applications, perform };
  },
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
    const all = [...operations, ...drawVisits(random.fork('visits'), 3, chaosMicros)].sort((a, b) => a.atMicros - b.atMicros);
    return { nodes: 3, clients: 3, operations: all, ...drawApplications(random.fork('applications')) };
  },
  async setUp({ customer, applications }) {
    const opening = Object.fromEntries(ACCOUNTS.map((account) => [account, OPENING]));
    await Promise.all(LEDGERS.map((name) => customer.open(name, opening)));
    await applications.setUp();
  },
  async verify({ customer, applications }, _, days) {
    await Promise.all(LEDGERS.map((name) => customer.finishTransfers(name)));
    await customer.probe(LEDGERS, ACCOUNTS);
    // Read all ledgers again: money may have moved between them during `finishTransfers`.
    for (const name of LEDGERS) await customer.auditUntilAnswered(name);
    await applications.verify(days);
  },
});

export const ledger: Scenario = {
  ...scenario,
  convergenceMicros: scenario.convergenceMicros + DAYS_MICROS,
  drawRollout: drawApplicationRollout,
};
