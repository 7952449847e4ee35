/** On a real node, an operation that keeps failing after an effect blocks its actor until an operator acts. That fails a simulation. */
import type { Environment } from '../../src/core/environment.js';
import { type Micros, type Platform, transact } from '../../src/core/ports.js';
import { SECOND } from '../../src/core/time.js';
import type { KelpieEvent } from '../../src/kelpie/events/kelpie-events.js';
import { actorIn, decodeUnfinished, type StalledRecord, unfinishedKeys } from '../../src/kelpie/repeats/unfinished-records.js';
import { LISTED_AFTER_MICROS, UNFINISHED_PAUSE_MICROS_MAX } from '../../src/kelpie/settings/limits.js';
import { readRange } from '../../src/kelpie/storage/store.js';
import { isRefusal, KelpieError } from '../../src/kelpie/values/errors.js';
import type { CodeLines } from './code-lines.js';
import { type FailAt, isMistake } from './unseen-errors.js';

const REMEDY = [
  'It blocks the writes of its actor, since only a return or a KelpieError that the code throws to a caller ends an operation after an effect',
  'Repair the cause, or catch the error and decide',
].join('. ');

/** The codes with which the runtime refuses a value, a call or the function of a record. */
const REFUSALS: readonly string[] = ['invalid-argument', 'too-large'];
/** An operation that keeps failing is listed by then. */
const WAIT_MICROS: Micros = LISTED_AFTER_MICROS + 2 * UNFINISHED_PAUSE_MICROS_MAX;
const POLL_MICROS: Micros = 5 * SECOND;
const PAGE = 100;

function failStalled(fail: FailAt, lines: CodeLines, actor: string, operation: string, error: string): void {
  const { thrown, lastEffect } = lines.runOf(actor);
  const seen = `${operation} of ${actor} stalls: ${error}. ${REMEDY}`;
  // The stack of an error of ctx has no line of the user.
  fail('operations-end', 'an operation that has had an effect ends', seen, ...(thrown instanceof Error ? [thrown] : []), lastEffect);
}

type Stall = Extract<KelpieEvent, { readonly type: 'operation.stall' }>;

/** Fails the run at once if no further attempt can help. */
export function judgeStall(stall: Stall, message: string, lines: CodeLines, fail: FailAt, environment: Environment | undefined): void {
  const { thrown } = lines.runOf(stall.actor);
  const isOwn = thrown instanceof KelpieError && !thrown.unsure;
  const isRefused = isOwn ? isRefusal(thrown) : REFUSALS.includes(stall.code);
  if (isRefused || isMistake(thrown, environment)) failStalled(fail, lines, stall.actor, stall.operation, message);
}

/** At the end of a run: waits for the operations that are unfinished now, and fails if one of them is listed instead. */
export async function checkOperationsEnd({ database, clock }: Platform, lines: CodeLines, fail: FailAt): Promise<void> {
  const { all, allStalled } = unfinishedKeys;
  const read = ({ begin, end }: typeof all): ReturnType<typeof readRange> => transact(database, (one) => readRange(one, begin, end, PAGE));
  const nameOf = (item: Parameters<typeof decodeUnfinished>[0]): string => `${actorIn(item.key).key} ${decodeUnfinished(item).request}`;
  let open = new Set((await read(all)).map(nameOf));
  for (let waited = 0; open.size > 0 && waited < WAIT_MICROS; waited += POLL_MICROS) {
    await clock.sleep(POLL_MICROS);
    open = open.intersection(new Set((await read(all)).map(nameOf)));
  }
  const listed = open.size === 0 ? [] : (await read(allStalled)).filter((item) => open.has(nameOf(item)));
  const stalls = listed.map((item) => ({ actor: actorIn(item.key).key, ...decodeUnfinished<StalledRecord>(item) }));
  // The others may only wait for this one.
  const first = stalls.find(({ error }) => error.code !== 'overloaded') ?? stalls[0];
  if (first !== undefined) failStalled(fail, lines, first.actor, first.operation, first.error.message);
}
