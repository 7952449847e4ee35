/** A customer of the bank (`bank.ts`): performs operations through a Kelpie client and records them in its history. */
import type { ClientCallOptions, KelpieClient } from '../../../src/kelpie/calls/client.js';
import type { Json } from '../../../src/kelpie/values/json.js';
import type { Micros } from '../../../src/core/ports.js';
import type { Operation } from '../../../src/core/run.js';
import { courier, ledger, type LedgerAudit, type Move } from './bank.js';
import type { Transfer } from '../../../invariants/shared/transfer.js';
import { all, type AnswerCheck, hasFormOf, isExactly, isSorted } from './answer-checks.js';
import { type HistoryEntry, type History, type Outcome, LONG_DEADLINE_MICROS } from './history.js';
import type { WorkloadClient } from '../builders/kelpie-scenario.js';

/** An operation on the bank. */
export type BankOperation = Operation & { readonly op: string; readonly deadlineMicros: Micros } & (
    | { readonly kind: 'move'; readonly ledger: string; readonly from: string; readonly to: string; readonly amount: number }
    | ({ readonly kind: 'transfer' } & Transfer)
    /** A transfer that is sent again when its result is unknown. */
    | ({ readonly kind: 'insist' } & Transfer)
    | { readonly kind: 'balance'; readonly ledger: string; readonly account: string }
    | { readonly kind: 'audit'; readonly ledger: string }
  );

/** How often an `insist` transfer is sent at most. */
const INSIST_TIMES_MAX = 3;

export class BankClient implements WorkloadClient<BankOperation> {
  readonly #client: KelpieClient;
  readonly #history: History;

  constructor(client: KelpieClient, history: History) {
    this.#client = client;
    this.#history = history;
  }

  async perform(operation: BankOperation): Promise<void> {
    const { op, deadlineMicros } = operation;
    switch (operation.kind) {
      case 'move': {
        const { from, to, amount } = operation;
        return this.#move(operation.ledger, { op, from, to, amount }, deadlineMicros);
      }
      case 'transfer':
      case 'insist': {
        const { account, toLedger, toAccount, amount } = operation;
        const transfer: Transfer = { op, ledger: operation.ledger, account, toLedger, toAccount, amount };
        return this.#transfer(transfer, () =>
          operation.kind === 'transfer' ? this.#carry(transfer, { deadlineMicros }) : this.#insist(transfer, deadlineMicros),
        );
      }
      case 'balance': {
        const args = { account: operation.account };
        const entry = { op, kind: 'balance', args: { ledger: operation.ledger, ...args }, answer: hasFormOf(0) };
        await this.#history.record(entry, () => this.#client.invoke(ledger(operation.ledger), 'balance', args, { deadlineMicros }));
        return;
      }
      case 'audit':
        await this.#history.record(auditEntry(op, operation.ledger), () => this.#audit(operation.ledger, deadlineMicros));
        return;
    }
  }

  /** Opens a ledger. Repeats until it succeeds. */
  async open(name: string, accounts: Readonly<Record<string, number>>): Promise<void> {
    await this.#history.recordUntilSuccess<Json>(
      (op) => ({ op, kind: 'open', args: { ledger: name, accounts }, answer: hasFormOf({ already: false }) }),
      (op) => this.#client.invoke(ledger(name), 'open', { op, accounts }, { deadlineMicros: LONG_DEADLINE_MICROS }),
    );
  }

  /**
   * Moves an amount of 0 within the first ledger and from there to the second, to check that the healed system accepts writes. That is as
   * much work as any other amount, and never an overdraft.
   */
  async probe([one, other]: readonly string[], [from, to]: readonly string[]): Promise<void> {
    if (one === undefined || from === undefined || to === undefined) return;
    const move: Move = { op: this.#history.nextName(), from, to, amount: 0 };
    const moved = this.#move(one, move, LONG_DEADLINE_MICROS);
    if (other !== undefined) {
      const op = this.#history.nextName();
      const transfer: Transfer = { op, ledger: one, account: from, toLedger: other, toAccount: to, amount: 0 };
      await this.#transfer(transfer, () => this.#carry(transfer, { deadlineMicros: LONG_DEADLINE_MICROS }));
    }
    await moved;
  }

  /** Repeats the unfinished transfers from this ledger until none is left. */
  async finishTransfers(name: string): Promise<void> {
    for (;;) {
      const { transfers } = await this.auditUntilAnswered(name);
      if (transfers.length === 0) return;
      for (const transfer of transfers) {
        const entry = { op: this.#history.nextName(), kind: 'carry on', args: transfer, answer: isExactly(null) };
        await this.#history.record(entry, () => this.#carry(transfer, { deadlineMicros: LONG_DEADLINE_MICROS }));
      }
    }
  }

  auditUntilAnswered(name: string): Promise<LedgerAudit> {
    return this.#history.recordUntilSuccess(
      (op) => auditEntry(op, name),
      () => this.#audit(name, LONG_DEADLINE_MICROS),
    );
  }

  async #move(name: string, move: Move, deadlineMicros: Micros): Promise<void> {
    const entry = {
      op: move.op,
      kind: 'move',
      args: { ledger: name, ...move },
      writes: [name],
      ...overdraft(move.amount),
      answer: isExactly(null),
    };
    await this.#history.record(entry, () => this.#client.invoke(ledger(name), 'move', move, { deadlineMicros }));
  }

  async #transfer(transfer: Transfer, carry: () => Promise<Outcome<Json>>): Promise<void> {
    const { op, ledger: from, toLedger, amount } = transfer;
    const entry = { op, kind: 'transfer', args: transfer, writes: [from, toLedger], ...overdraft(amount), answer: isExactly(null) };
    await this.#history.record(entry, carry);
  }

  /** A ledger answers `audit` with a `LedgerAudit`. */
  #audit(name: string, deadlineMicros: Micros): Promise<Outcome<LedgerAudit>> {
    return this.#client.invoke(ledger(name), 'audit', { ledger: name }, { deadlineMicros }) as Promise<Outcome<LedgerAudit>>;
  }

  /** A failed repetition proves nothing, because the first request may still take effect. */
  async #insist(transfer: Transfer, deadlineMicros: Micros): Promise<Outcome<Json>> {
    const options = { deadlineMicros, requestId: transfer.op };
    const first = await this.#carry(transfer, options);
    for (let times = 1; first.kind === 'unknown' && times < INSIST_TIMES_MAX; times++) {
      const again = await this.#carry(transfer, options);
      if (again.kind === 'ok') return again;
    }
    return first;
  }

  /**
   * A courier commits in three steps. `invalid-argument` comes from the first one, so nothing was done; after other errors some steps may
   * be.
   */
  async #carry(transfer: Transfer, options: ClientCallOptions): Promise<Outcome<Json>> {
    const answer = await this.#client.invoke(courier(transfer), 'carry', transfer, options);
    if (answer.kind !== 'error' || answer.error.code === 'invalid-argument') return answer;
    return { kind: 'unknown', error: answer.error };
  }
}

/** An account may hold too little, except for an amount of 0. */
const overdraft = (amount: number): Pick<HistoryEntry<Json>, 'refusals'> => (amount > 0 ? { refusals: ['invalid-argument'] } : {});

const TRANSFER = { op: '', ledger: '', account: '', toLedger: '', toAccount: '', amount: 0 };
const AUDIT: AnswerCheck = all(
  hasFormOf({
    ledger: '',
    total: 0,
    opened: { '*': 0 },
    balances: { '*': 0 },
    inFlight: { '*': 0 },
    receipts: [{ account: '', amount: 0 }],
    stateSequence: 0,
    keysSequence: 0,
    marks: [''],
    transfers: [TRANSFER],
  }),
  isSorted('marks'),
);

const auditEntry = (op: string, name: string): HistoryEntry<LedgerAudit> => ({
  op,
  kind: 'audit',
  args: { ledger: name },
  answer: AUDIT,
  shows: ({ marks }) => ({ target: name, marks }),
});
