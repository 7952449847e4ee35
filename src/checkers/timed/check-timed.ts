/** The models `lock` and `rate-limit` for histories of other tools, whose conventions differ from those of a workload. */
import { type HistoryEvent, type Invocation, misread, type Undecided } from '../histories/history.js';
import { type Json, valueText } from '../linearizability/value-text.js';
import type { WeakResult } from '../weak/check-weak.js';
import { byValue, callsOf, hasFailed, hasSucceeded, wrongValue } from '../weak/weak-checker.js';
import { checkLeases, type LockTerms, sharesHolder, wasContended } from './leases.js';
import { checkRate, type RateTerms } from './rate-windows.js';
import { type Breach, certainMs, type TimedHistory } from './timed-history.js';

export const TIMED_MODELS = ['lock', 'rate-limit'] as const;
export type TimedModelName = (typeof TIMED_MODELS)[number];

/** What the value of a call on a lock may be. */
export const LOCK_VALUES = ['holder', 'name'] as const;

interface LockModel extends LockTerms {
  readonly name: 'lock';
  /** By default the holder, unless the history casts doubt on that. */
  readonly value?: (typeof LOCK_VALUES)[number] | undefined;
}

export type TimedModel = LockModel | ({ readonly name: 'rate-limit' } & RateTerms);

export interface TimedInput {
  /** Names the history in errors. */
  readonly file: string;
  readonly invocations: readonly Invocation[];
  /** The length of one unit of the field `time`. Undefined if the model needs no times. */
  readonly unitMs: number | undefined;
  readonly clockErrorMs: number;
}

const FUNCTIONS = { lock: ['acquire', 'release', 'renew'], 'rate-limit': ['take'] } as const;

function timeMsOf({ file, unitMs }: TimedInput, event: HistoryEvent): number {
  if (unitMs === undefined) return 0;
  const time: unknown = event.fields['time'];
  if (typeof time === 'number' || typeof time === 'bigint') return Number(time) * unitMs;
  throw misread(event.file ?? file, event.line, 'field time is not a number; leases and windows need the time of each entry');
}

/** The holder of a lock, or the key of a limit. */
function subjectOf(file: string, model: TimedModelName, call: HistoryEvent): Json {
  if (model === 'rate-limit') return call.fields['key'] ?? call.value;
  if (typeof call.value === 'object' && call.value !== null)
    throw wrongValue(file, call, 'a holder or nil; give the name of a lock in the field key');
  return call.value ?? call.process;
}

/** Jepsen's responses repeat their input, which then only says that the operation has succeeded. A token may equal it by chance. */
function resultOf(file: string, call: HistoryEvent, answer: HistoryEvent, hasTokens: boolean): Json {
  const { value } = answer;
  if (answer.type !== 'ok' || call.f === 'release' || typeof value === 'boolean') return value;
  if (call.f === 'acquire' && typeof value === 'number' && hasTokens) return value;
  if (value === null || valueText(value) === valueText(call.value)) return true;
  throw wrongValue(file, answer, call.f === 'acquire' ? 'true, false or a fencing token below 2^53' : 'true or false');
}

function converted(model: TimedModelName, input: TimedInput, invocation: Invocation, hasTokens: boolean): Invocation {
  const { call, answer } = invocation;
  const functions: readonly string[] = FUNCTIONS[model];
  if (!functions.includes(call.f)) {
    const message = `field f: this model has no operation ${call.f}; it has ${functions.join(', ')}; choose another model with --model`;
    throw misread(call.file ?? input.file, call.line, message);
  }
  const timed = (event: HistoryEvent, value: Json): HistoryEvent => ({
    ...event,
    value,
    fields: { ...event.fields, timeMs: timeMsOf(input, event) },
  });
  return {
    ...invocation,
    call: timed(call, subjectOf(input.file, model, call)),
    answer: answer && timed(answer, resultOf(input.file, call, answer, hasTokens)),
  };
}

function nodeOf({ call }: Invocation): string {
  const node = call.fields['node'];
  return typeof node === 'string' ? node : `process ${call.process}`;
}

function resultFrom(statement: string, breaches: readonly (Breach | undefined)[], whyUndecided: Undecided | undefined): WeakResult {
  const found = breaches.filter((breach) => breach !== undefined);
  const common = {
    statement: found[0]?.rule ?? statement,
    violations: found.map(({ finding }) => finding),
    allowed: [],
    whyOrderIsNotEnough: undefined,
  };
  if (found.length > 0) return { verdict: 'no', ...common };
  return whyUndecided === undefined ? { verdict: 'yes', ...common } : { verdict: 'unknown', whyUndecided, ...common };
}

function historyOf(model: TimedModelName, input: TimedInput, given: readonly Invocation[]): TimedHistory {
  const hasTokens = callsOf(given, 'acquire').some(
    ({ call, answer }) => answer?.type === 'ok' && typeof answer.value === 'number' && answer.value !== call.value,
  );
  const invocations = given.map((one) => converted(model, input, one, hasTokens)).sort((a, b) => a.callAt - b.callAt);
  return { invocations, clockErrorMs: input.clockErrorMs, nodeOf };
}

const LOCK_RULE = 'the lock has no more holders than permits';
const UNCONTENDED: Undecided = {
  reason: 'nobody asked for the lock while it was certainly taken by another holder, and got a response',
  remedy: 'Let clients compete for it.',
};
const UNCLEAR_CALLS: Undecided = {
  reason: 'several processes acquire with the same value, which may be a holder or the name of a lock',
  remedy: 'Say which with --lock-value holder or --lock-value name.',
};
const UNCLEAR_RESPONSES: Undecided = {
  reason: 'acquire has returned 0 or nil, which may be a grant or a denial',
  remedy: 'Record a denial as false, and a grant as true or a token above 0.',
};

/** Reads the value of a call as the name of its lock. */
function asName({ call, answer, ...rest }: Invocation): Invocation {
  const named = { ...call, value: null, fields: { ...call.fields, key: valueText([call.fields['key'] ?? null, call.value]) } };
  return {
    ...rest,
    call: named,
    answer: answer && valueText(answer.value) === valueText(call.value) ? { ...answer, value: null } : answer,
  };
}

/** Reads 0 and nil as denials, as Redis and MySQL return them. Undefined if the history denies in another way, or has no other grant. */
function withFalsyDenials(invocations: readonly Invocation[]): readonly Invocation[] | undefined {
  const acquires = callsOf(invocations, 'acquire');
  const results = acquires
    .filter(hasSucceeded)
    .flatMap(({ call, answer: { value } }) => (value !== null && value === call.value ? [] : [value]));
  if (acquires.some(hasFailed) || results.includes(false) || !results.some(Boolean) || results.every(Boolean)) return undefined;
  const isFlag = results.every((value) => !value || value === 1);
  const read = (answer: HistoryEvent): HistoryEvent => ({ ...answer, value: isFlag ? Boolean(answer.value) : answer.value || false });
  return invocations.map((one) => (one.call.f === 'acquire' && hasSucceeded(one) ? { ...one, answer: read(one.answer) } : one));
}

/** A verdict that rests on one of two likely readings of a value is undecided. */
function checkLocks(input: TimedInput, model: LockModel): WeakResult {
  const locksOf = (invocations: readonly Invocation[]): readonly TimedHistory[] =>
    [...byValue(invocations, ({ call }) => call.fields['key'] ?? null).values()].map((own) => historyOf('lock', input, own));
  const judge = (locks: readonly TimedHistory[]): WeakResult => {
    const breaches = locks.map((lock) => checkLeases(lock, model, '--lease-ms'));
    return resultFrom(LOCK_RULE, breaches, locks.some((lock) => wasContended(lock, model)) ? undefined : UNCONTENDED);
  };
  const given = model.value === 'name' ? input.invocations.map(asName) : input.invocations;
  const locks = locksOf(given);
  const result = judge(locks);
  const denying = result.verdict === 'no' ? withFalsyDenials(given) : undefined;
  if (denying !== undefined && judge(locksOf(denying)).verdict !== 'no') return resultFrom(LOCK_RULE, [], UNCLEAR_RESPONSES);
  if (model.value !== undefined) return result;
  const mayFail = result.verdict !== 'no' && locks.some((lock) => sharesHolder(lock, model));
  const mayPass = result.verdict !== 'yes' && judge(locksOf(given.map(asName))).verdict === 'yes';
  return mayFail || mayPass ? resultFrom(LOCK_RULE, [], UNCLEAR_CALLS) : result;
}

function whyRateIsUndecided(history: TimedHistory, { windowMs }: RateTerms): Undecided | undefined {
  if (certainMs(windowMs, history) === 0)
    return { reason: 'a window is no longer than the error of clocks', remedy: 'Test with a longer window.' };
  const hasRejected = history.invocations.some((one) => hasFailed(one) || (hasSucceeded(one) && one.answer.value === false));
  return hasRejected ? undefined : { reason: 'no request was rejected', remedy: 'Send more requests than the limit admits.' };
}

/** Reports the first violation of each lock, or of the limit. Throws UsageError for an unknown operation, or a field of the wrong type. */
export function checkTimed(model: TimedModel, input: TimedInput): WeakResult {
  if (model.name === 'lock') return checkLocks(input, model);
  const history = historyOf(model.name, input, input.invocations);
  return resultFrom('no window admits more than the limit', [checkRate(history, model)], whyRateIsUndecided(history, model));
}
