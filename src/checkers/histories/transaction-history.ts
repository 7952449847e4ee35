/** Histories of transactions: lists of reads and writes as Jepsen writes them, such as `[[:append x 1] [:r y nil]]`. */
import type { HistoryEvidence } from '../../core/run.js';
import { UsageError } from '../../core/usage-error.js';
import { type Json, valueText } from '../linearizability/value-text.js';
import { checkTransactions, type TransactionsBounds, type TransactionsResult } from '../transactions/check-transactions.js';
import { RepeatedWriteError } from '../transactions/dependencies.js';
import { type Anomaly, type Dependency, hasSessions, type MicroOperation, type Transaction } from '../transactions/transaction.js';
import { type HistoryEvent, type Invocation, invocationText, misread } from './history.js';
import { keyNames, plainName } from './key-names.js';

export interface CheckedTransactions {
  readonly result: TransactionsResult;
  /** How many transactions were checked. Failed ones count, because nobody may read what they wrote. */
  readonly operations: number;
  /** Whether a committed transaction has a read. Writes alone show no anomaly. */
  readonly hasCompared: boolean;
  /** Present if the model forbids an anomaly of the history. */
  readonly evidence?: HistoryEvidence;
  invocationOf(transaction: number): Invocation;
}

const KINDS: Readonly<Record<string, MicroOperation['kind']>> = { r: 'read', read: 'read', w: 'write', write: 'write', append: 'append' };

const isMicro = (value: Json): value is readonly [string, Json] | readonly [string, Json, Json] =>
  Array.isArray(value) && (value.length === 2 || value.length === 3) && typeof value[0] === 'string' && kindOf(value[0]) !== undefined;
/** Some JSON exports keep the colon of keywords. */
const kindOf = (name: string): MicroOperation['kind'] | undefined => KINDS[name.replace(/^:/, '')];

/** Whether the value of an operation is a list of reads and writes. */
export const isTransaction = (value: Json): boolean =>
  Array.isArray(value) && value.length > 0 && (value as readonly Json[]).every(isMicro);

/** Whether the operations of a history are transactions. Some tests call them `txn`, others `read` and `write`. */
export const hasTransactions = (invocations: readonly Invocation[]): boolean =>
  invocations.some(({ call }) => call.f === 'txn') ||
  (invocations.length > 0 && invocations.every(({ call: { value } }) => isTransaction(value)));

/** `model` says whether a history that only reads has lists. Throws UsageError when a value has the wrong form, or is written twice. */
export function checkTransactionHistory(
  file: string,
  invocations: readonly Invocation[],
  bounds: TransactionsBounds,
  model = 'register',
): CheckedTransactions {
  const has = (wanted: MicroOperation['kind']): boolean =>
    invocations.some(({ call }) => microsOf(file, call).some(({ kind }) => kind === wanted));
  const isList = has('append') || (model === 'list-append' && !has('write'));
  if (isList && bounds.initial !== null && !Array.isArray(bounds.initial)) {
    throw new UsageError(`--initial '${valueText(bounds.initial)}' is not valid; transactions that append need a list`);
  }
  const writing = isList ? invocations.find(({ call }) => microsOf(file, call).some(({ kind }) => kind === 'write'))?.call : undefined;
  if (writing !== undefined)
    throw misread(
      writing.file ?? file,
      writing.line,
      'this transaction writes a register, and the history also appends to lists; use one of the two',
    );
  if (hasSessions(bounds.consistency)) refuseOverlaps(file, invocations);
  const keyName = keyNames(invocations.flatMap((invocation) => keysOf(completed(invocation))));
  const transactions = invocations.map((invocation): Transaction => {
    const { call, answer, callAt, answerAt } = invocation;
    const outcome = answer?.type === 'ok' ? 'ok' : answer?.type === 'fail' ? 'fail' : 'info';
    const operations = microsOf(file, completed(invocation), keyName);
    const lacking = answer?.type === 'ok' ? lackedBy(answer, operations, microsOf(file, call)) : undefined;
    if (lacking !== undefined) {
      throw misread(
        call.file ?? file,
        call.line,
        `the response to this transaction lacks some of its ${lacking}, which would go unchecked; repeat all its operations there, with the values that were read`,
      );
    }
    return {
      operations: isList ? operations.map((one) => (one.kind === 'read' ? { ...one, value: one.value ?? [] } : one)) : operations,
      outcome,
      process: call.process,
      call: callAt,
      end: outcome === 'ok' ? answerAt : undefined,
    };
  });
  const invocationOf = (transaction: number): Invocation => {
    const invocation = invocations[transaction];
    if (invocation === undefined) throw new Error('the checker returned a transaction that is not in the history');
    return invocation;
  };
  try {
    const result = checkTransactions(transactions, { ...bounds, isList });
    const [worst] = result.anomalies;
    const hasCompared = transactions.some(({ outcome, operations }) => outcome === 'ok' && readsIn(operations) > 0);
    const checked = { result, operations: transactions.length, hasCompared, invocationOf };
    return worst === undefined ? checked : { ...checked, evidence: evidenceOf(worst, invocationOf) };
  } catch (error) {
    if (!(error instanceof RepeatedWriteError)) throw error;
    const { call } = invocationOf(error.transaction);
    throw misread(
      call.file ?? file,
      call.line,
      `${error.message}; a read does not show then which transaction it saw, so write each value only once for each key`,
    );
  }
}

const readsIn = (operations: readonly MicroOperation[]): number => operations.filter(({ kind }) => kind === 'read').length;

/** What a successful response leaves out of its call. One without a value confirms the writes, and shows no read. */
function lackedBy(
  { value }: HistoryEvent,
  returned: readonly MicroOperation[],
  called: readonly MicroOperation[],
): 'reads' | 'writes' | undefined {
  if (returned.length - readsIn(returned) < called.length - readsIn(called)) return 'writes';
  return (value === null ? 0 : readsIn(returned)) < readsIn(called) ? 'reads' : undefined;
}

/** A session has no order if its client begins a transaction before it gets the response to a committed one. */
function refuseOverlaps(file: string, invocations: readonly Invocation[]): void {
  const returned = new Map<string, number>();
  for (const { call, answer, callAt, answerAt = callAt } of invocations) {
    if (callAt < (returned.get(call.process) ?? callAt))
      throw misread(
        call.file ?? file,
        call.line,
        `client ${call.process} runs two transactions at once, so its session has no order; give each concurrent caller its own name`,
      );
    // In a history without invocations, an entry is both the call and the response.
    if (answer?.type === 'ok' && answer.line !== call.line) returned.set(call.process, answerAt);
  }
}

/** The entry that has the values of the reads, if there is one. */
const completed = ({ call, answer }: Invocation): HistoryEvent => (answer?.type === 'ok' && answer.value !== null ? answer : call);

const itemsOf = (value: Json): readonly Json[] => (Array.isArray(value) ? (value as readonly Json[]) : [value]);

const keysOf = ({ value }: HistoryEvent): readonly Json[] => itemsOf(value).map((item) => (isMicro(item) ? item[1] : null));

function microsOf(file: string, { line, value, file: own = file }: HistoryEvent, keyName = plainName): readonly MicroOperation[] {
  return itemsOf(value).map((item) => {
    const kind = isMicro(item) ? kindOf(item[0]) : undefined;
    if (!isMicro(item) || kind === undefined) {
      throw misread(
        own,
        line,
        `${valueText(item).slice(0, 60)} is not an operation of a transaction; write [r x nil], [w x 1] or [append x 1]`,
      );
    }
    const [, key, seen = null] = item as readonly [string, Json, Json?];
    return { kind, key: keyName(key), value: seen };
  });
}

/** Such as `G-single`, and what Adya's names mean where they say nothing. */
const MEANINGS: Readonly<Record<Anomaly['name'], string>> = {
  G0: 'writes of transactions are mixed',
  G1a: 'a transaction read a value whose transaction was aborted',
  G1b: 'a transaction read a value that its transaction replaced later',
  G1c: 'transactions read from each other in a cycle',
  'G-single': 'a transaction saw one write and missed an earlier one (read skew)',
  'G-nonadjacent': 'transactions missed writes of each other, and saw others in between',
  G2: 'transactions missed writes of each other in a cycle',
  'lost update': 'two transactions read the same value and both replaced it',
  'write skew': 'two transactions each read what the other one replaced',
  internal: 'a transaction read a value that contradicts its own operations',
  'garbage read': 'a transaction read a value that nobody wrote',
  'duplicate elements': 'a list has an element twice',
  'incompatible order': 'two transactions read the elements of a list in different orders',
  'future read': 'a transaction read a value before it wrote that value itself',
  'reordered appends': 'a list has an element without the one that its transaction appended before',
  'no valid order': 'every order of the writes contradicts a read',
};

/** `G-single in real time: a transaction saw ...`. */
export const anomalyTitle = ({ name, needsRealtime, needsSession }: Anomaly): string =>
  `${name}${needsRealtime ? ' in real time' : needsSession === true ? ' in session order' : ''}: ${MEANINGS[name]}`;

/** Why each transaction of a cycle comes before the next, or what shows an anomaly without a cycle. Names them `T1`, `T2` and so on. */
export function anomalySentences({ name, cycle, transactions, key = '', value = null }: Anomaly): readonly string[] {
  if (name === 'no valid order') return [`The search tried every order, and each one fails among T1 to T${transactions.length}.`];
  if (cycle.length === 0)
    return [`${transactions.length === 1 ? 'T1 shows it' : 'T1 and T2 show it'} in key ${key}, with the value ${valueText(value)}.`];
  return cycle.map((dependency, at) => dependencySentence(dependency, `T${at + 1}`, `T${((at + 1) % cycle.length) + 1}`));
}

function dependencySentence({ kind, key, value }: Dependency, from: string, to: string): string {
  const text = valueText(value);
  switch (kind) {
    case 'ww':
      return `${from} comes before ${to}: ${to} changed key ${key} after ${from} had written ${text}.`;
    case 'wr':
      return `${from} comes before ${to}: ${to} read ${text} in key ${key}, which ${from} wrote.`;
    case 'rw':
      return `${from} comes before ${to}: ${from} read ${text} in key ${key}, and did not see the write of ${to}.`;
    case 'process':
      return `${from} comes before ${to}: the same client ran ${from} first.`;
    case 'realtime':
      return `${from} comes before ${to}: ${from} returned before ${to} was called.`;
  }
}

function evidenceOf(anomaly: Anomaly, invocationOf: (transaction: number) => Invocation): HistoryEvidence {
  const { transactions, key = '' } = anomaly;
  return {
    part: key,
    operations: transactions.map((index, at) => {
      const invocation = invocationOf(index);
      const { call, answer, callAt, answerAt } = invocation;
      const shown =
        answer?.type === 'ok' && answer.value !== null
          ? { ...invocation, call: { ...call, value: answer.value }, answer: { ...answer, value: null } }
          : invocation;
      return {
        client: call.process,
        text: `T${at + 1}: ${invocationText(shown)}`,
        begin: callAt,
        ...(answerAt === undefined ? {} : { end: answerAt }),
        place: at + 1,
      };
    }),
    ...(anomaly.cycle.length > 0 ? {} : { stuck: transactions.length - 1 }),
    reasons: [`${anomalyTitle(anomaly)}.`, ...anomalySentences(anomaly)],
  };
}
