/**
 * The operations on each actor have one order that respects real time and matches every response. Checking each actor alone is enough,
 * because linearizability is a local property (Herlihy and Wing, 1990). Ledgers are judged by balances and receipts, notebooks by the order
 * of their notes, and all other actors by the marks that operations leave.
 */
import type { TraceValue } from '../../../src/core/ports.js';
import { argumentOf, type ClientOperation, HISTORY_TYPES, historyChecker, mayHaveEffect, resultOf } from '../../shared/client-history.js';
import type { Transfer } from '../../shared/transfer.js';
import type { EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import type { Invariant } from '../../../src/core/invariant.js';
import {
  type ReceiptLedgerInput,
  receiptLedgerModel,
  type ReceiptLedgerOutput,
  OPENED,
  settled,
  sortedBalances,
} from '../models/receipt-ledger-model.js';
import { marksModel, type MarksInput } from '../models/marks-model.js';
import { type ListInput, listAppendModel } from '../../../src/checkers/linearizability/object-models.js';
import type { Json } from '../../../src/checkers/linearizability/value-text.js';
import { type ClientEffect, SearchBudget } from '../models/client-effects.js';

const DONE: ReceiptLedgerOutput = { kind: 'done' };

type AuditResult = {
  readonly ledger: string;
  readonly opened: Readonly<Record<string, number>>;
  readonly balances: Readonly<Record<string, number>>;
  readonly inFlight: Readonly<Record<string, number>>;
  readonly marks: readonly string[];
};

const has = (value: TraceValue | undefined, ...names: readonly string[]): boolean =>
  typeof value === 'object' && value !== null && names.every((name) => name in value);

type LedgerEffect = ClientEffect<ReceiptLedgerInput, ReceiptLedgerOutput>;

function ledgerEffects(operations: readonly ClientOperation[]): readonly LedgerEffect[] {
  /** Sending ledger and name of each transfer. */
  const sent = new Set<string>();
  for (const { invocation } of operations) {
    if (isTransfer(invocation.kind, invocation.args)) sent.add(`${invocation.args.ledger} ${invocation.args.op}`);
  }
  return operations.filter(mayHaveEffect).flatMap((by): readonly LedgerEffect[] => {
    const { kind, op, args } = by.invocation;
    const result = resultOf(by);
    const done = by.response?.type === 'op.ok';
    if (isTransfer(kind, args)) {
      const { ledger, account, toLedger, toAccount, amount } = args;
      const output = done ? DONE : undefined;
      return [
        { by, step: 'send step', input: { kind: 'send', ledger, op: args.op, account, amount }, output },
        { by, step: 'receive step', input: { kind: 'receive', ledger: toLedger, op: args.op, account: toAccount, amount }, output },
        { by, step: 'settle step', input: { kind: 'settle', ledger, op: args.op }, output },
      ];
    }
    const ledger = argumentOf(by, 'ledger');
    if (typeof ledger !== 'string') return [];
    if (kind === 'open' && has(args, 'accounts')) {
      const accounts = argumentOf(by, 'accounts') as Readonly<Record<string, number>>;
      const already = has(result, 'already') ? (result as { readonly already: boolean }).already : undefined;
      return [{ by, input: { kind, ledger, accounts }, output: already === undefined ? undefined : { kind: 'opened', already } }];
    }
    if (kind === 'move' && has(args, 'from', 'to', 'amount')) {
      const { from, to, amount } = args as { readonly from: string; readonly to: string; readonly amount: number };
      return [{ by, input: { kind, ledger, op, from, to, amount }, output: done ? DONE : undefined }];
    }
    // A read without a response has no effect that a client could see.
    if (!done) return [];
    if (kind === 'balance' && has(args, 'account') && (typeof result === 'number' || result === null)) {
      const account = argumentOf(by, 'account') as string;
      return [{ by, input: { kind, ledger, account }, output: { kind: 'balance', amount: result } }];
    }
    if (kind === 'audit' && has(result, 'ledger', 'opened', 'balances', 'inFlight', 'marks')) {
      return [{ by, input: { kind, ledger }, output: auditOf(result as unknown as AuditResult, sent) }];
    }
    return [];
  });
}

const isTransfer = (kind: string, args: TraceValue): args is Transfer =>
  (kind === 'transfer' || kind === 'carry on') && has(args, 'op', 'ledger', 'account', 'toLedger', 'toAccount', 'amount');

/** Derives from an audit which operations and steps the ledger has carried out. */
function auditOf({ ledger, opened, balances, inFlight, marks }: AuditResult, sent: ReadonlySet<string>): ReceiptLedgerOutput {
  const arrived = marks.filter((mark) => sent.has(`${ledger} ${mark}`) && !(mark in inFlight));
  const done = [...(Object.keys(opened).length === 0 ? [] : [OPENED]), ...marks, ...arrived.map(settled)].sort();
  return { kind: 'audit', done, balances: sortedBalances(Object.entries(balances)) };
}

/** Effects on actors that return their marks in order. */
function noteEffects(operations: readonly ClientOperation[], notebooks: ReadonlySet<string>): readonly ClientEffect<ListInput, Json>[] {
  return operations.filter(mayHaveEffect).flatMap((by): readonly ClientEffect<ListInput, Json>[] => {
    const { op, writes } = by.invocation;
    const done = by.response?.type === 'op.ok';
    const notes = writes
      .filter((target) => notebooks.has(target))
      .map((key): ClientEffect<ListInput, Json> => ({ by, input: { kind: 'append', key, value: op }, output: done ? null : undefined }));
    const shows = by.response?.type === 'op.ok' ? by.response.shows : undefined;
    if (shows?.inOrder !== true) return notes;
    return [...notes, { by, input: { kind: 'read', key: shows.target }, output: shows.marks }];
  });
}

/** Effects on all other actors. */
function markEffects(
  operations: readonly ClientOperation[],
  isOther: (target: string) => boolean,
): readonly ClientEffect<MarksInput, readonly string[] | null>[] {
  return operations.filter(mayHaveEffect).flatMap((by): readonly ClientEffect<MarksInput, readonly string[] | null>[] => {
    const { op, writes } = by.invocation;
    const done = by.response?.type === 'op.ok';
    const marks = writes
      .filter(isOther)
      .map(
        (target): ClientEffect<MarksInput, null> => ({ by, input: { kind: 'mark', target, mark: op }, output: done ? null : undefined }),
      );
    const shows = by.response?.type === 'op.ok' ? by.response.shows : undefined;
    if (shows === undefined || !isOther(shows.target)) return marks;
    return [...marks, { by, input: { kind: 'read', target: shows.target }, output: [...shows.marks].sort() }];
  });
}

export const actorLinearizability: Invariant<EventBody> = {
  id: 'actor-linearizability',
  statement: 'Each operation on an actor seems to take effect at one moment between its invocation and its response.',
  kind: 'always',
  eventTypes: HISTORY_TYPES,
  start: () =>
    historyChecker((history, count) => {
      // `agent-linearizability` judges agents, because they can be deleted.
      const operations = history.all().filter(({ invocation }) => !invocation.kind.startsWith('agent '));
      const onLedgers = ledgerEffects(operations);
      const ledgers = new Set(onLedgers.map(({ input }) => input.ledger));
      const notebooks = new Set(
        operations.flatMap(({ response }) =>
          response?.type === 'op.ok' && response.shows?.inOrder === true ? [response.shows.target] : [],
        ),
      );
      const isOther = (target: string): boolean => !ledgers.has(target) && !notebooks.has(target);
      const budget = new SearchBudget(count);
      const judgements = [
        budget.judge(onLedgers, receiptLedgerModel, 'ledger'),
        budget.judge(noteEffects(operations, notebooks), listAppendModel, 'actor'),
        budget.judge(markEffects(operations, isOther), marksModel, 'actor'),
      ];
      return judgements.find((judgement) => judgement !== undefined && judgement !== 'unknown') ?? judgements.find(Boolean);
    }),
};
