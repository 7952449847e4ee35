/**
 * An audit is a response of a ledger with everything that it holds: accounts, money in transit to other ledgers, and a receipt for every
 * change. Each audit must add up. When no money is in transit at the end, the last audits together must equal all opening balances.
 */
import type { TraceValue } from '../../../src/core/ports.js';
import type { TraceEvent } from '../../../src/core/trace.js';
import { bodyOf, type EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import { type ViolationDetails, violationAt, type Checker, type Invariant } from '../../../src/core/invariant.js';

/** The result of the operation `audit`. */
export type Audit = {
  readonly ledger: string;
  readonly total: number;
  readonly opened: Readonly<Record<string, number>>;
  readonly balances: Readonly<Record<string, number>>;
  /** Money that left an account and has no confirmed arrival yet, by transfer. */
  readonly inFlight: Readonly<Record<string, number>>;
  readonly receipts: readonly { readonly account: string; readonly amount: number }[];
};

const sum = (amounts: readonly number[]): number => amounts.reduce((total, amount) => total + amount, 0);
const sumOf = (amounts: Readonly<Record<string, number>>): number => sum(Object.values(amounts));

function isAudit(result: TraceValue): result is TraceValue & Audit {
  return (
    typeof result === 'object' &&
    result !== null &&
    ['ledger', 'total', 'opened', 'balances', 'inFlight', 'receipts'].every((name) => name in result)
  );
}

class ConservationChecker implements Checker {
  comparisons = 0;
  readonly #kinds = new Map<string, string>();
  /** The latest audit of each ledger in the last verify phase. */
  readonly #final = new Map<string, { readonly audit: Audit; readonly event: TraceEvent }>();
  readonly #ledgers = new Set<string>();
  #verifying = false;

  observe(event: TraceEvent): ViolationDetails | undefined {
    const body = bodyOf(event);
    if (body.type === 'phase') this.#verifying = body.phase === 'verify';
    if (body.type === 'phase' && body.phase === 'chaos') this.#final.clear();
    if (body.type === 'op.invoke') this.#kinds.set(body.op, body.kind);
    if (body.type !== 'op.ok' || this.#kinds.get(body.op) !== 'audit' || !isAudit(body.result)) return undefined;
    const audit = body.result;
    this.#ledgers.add(audit.ledger);
    if (this.#verifying) this.#final.set(audit.ledger, { audit, event });
    this.comparisons++;
    return judgeAudit(event, audit);
  }

  finish(): ViolationDetails | 'unknown' | undefined {
    const finals = [...this.#final.values()];
    const last = finals.at(-1);
    if (last === undefined || this.#final.size < this.#ledgers.size) return 'unknown';
    if (finals.some(({ audit }) => Object.keys(audit.inFlight).length > 0)) return 'unknown';
    const opened = sum(finals.map(({ audit }) => sumOf(audit.opened)));
    const held = sum(finals.map(({ audit }) => audit.total));
    if (opened === held) return undefined;
    const each = finals.map(({ audit }) => `${audit.ledger} ${audit.total}`).join(', ');
    return violationAt(
      last.event,
      `all ledgers together hold ${opened}, the sum of their opening balances`,
      `they hold ${held}: ${each}`,
      undefined,
      finals.map(({ event }) => event.index),
    );
  }
}

/** Compares total, accounts and receipts of one audit. */
function judgeAudit(event: TraceEvent, audit: Audit): ViolationDetails | undefined {
  const held = sumOf(audit.balances) + sumOf(audit.inFlight);
  if (held !== audit.total) {
    const expected = `accounts and money in transit of ${audit.ledger} add up to its total of ${audit.total}`;
    return violationAt(event, expected, `they add up to ${held}`);
  }
  for (const [account, balance] of Object.entries(audit.balances)) {
    const changes = sum(audit.receipts.filter((receipt) => receipt.account === account).map(({ amount }) => amount));
    const expected = (audit.opened[account] ?? 0) + changes;
    if (balance === expected) continue;
    return violationAt(
      event,
      `account ${account} of ${audit.ledger} holds ${expected}, its opening balance plus its receipts`,
      `it holds ${balance}`,
    );
  }
  return undefined;
}

export const conservation: Invariant<EventBody> = {
  id: 'conservation',
  statement: 'Money is neither created nor lost: each ledger adds up at any time, and all ledgers together at the end.',
  kind: 'always',
  eventTypes: ['phase', 'op.invoke', 'op.ok'],
  start: () => new ConservationChecker(),
};
