/** What a request does when it is sent alone, and so which other requests it can meet. */
import { isReadMethod } from '../wire/http.js';
import { type Access, ANY, joined } from './access.js';
import type { Fact } from './facts.js';
import { type Change, changesBetween } from './judge/changes.js';
import type { FactComparer } from './judge/comparing.js';
import type { AppStep, Message, RequestFacts, Result } from './observation.js';
import { isKept, kindOf } from './sources.js';
import { isToStore } from './stores/lookup.js';

/** Resources besides the sources of stores and other hosts. */
export const MEMORY = '(memory)';
export const FILES = '(files)';
/** The files that are compared. Reading a file is no step, so every request may read them. */
export const DATA_FILES = '(data files)';

/** A request that succeeds, sent alone and then twice in turn. */
export interface SentTwice {
  readonly request: RequestFacts;
  /** The result and the state when it is sent alone. */
  readonly result: Result;
  readonly state: readonly Fact[];
  /** Both results of the two in turn, and the second of them. */
  readonly inTurn: readonly Result[];
  readonly again: Result;
  /** What the first has changed, and what the second. */
  readonly first: readonly Change[];
  readonly second: readonly Change[];
}

/** What serial runs have shown of a request. */
export interface Seen extends RequestFacts {
  readonly result: Result;
  readonly steps: readonly AppStep[];
  /** What workers send because of it. */
  readonly workerSteps: readonly AppStep[];
  readonly workerMessages: readonly Message[];
  /** Whether a fake calls the app because of it. */
  readonly causesWebhooks: boolean;
  /** The items of the setup that it changes or removes. */
  readonly overwrites: readonly { readonly source: string; readonly shape: string }[];
  /** The paths of the cells that it changes. */
  readonly cells: readonly string[];
  /** The sources of the state that it changes. */
  readonly changed: readonly string[];
  /** Whether a second one has an effect again. */
  readonly isRepeated: boolean;
  /** Whether a second one changes any state, even a record of attempts or only what a GET shows. */
  readonly isCounted: boolean;
  /** Whether it stores something that background work looks for, as an outbox. */
  readonly feedsJob?: boolean;
  /** Whether it fills or changes a copy of stored data in the memory of the app. */
  readonly usesCacheInMemory: boolean;
  /** Whether it sends other messages once the app has run for a while. */
  readonly differsWhenWarm: boolean;
}

export interface Profile extends Access, Seen {
  /** Its messages, each with all that it may use: what triggers write, and for the end of a transaction, what ran in it. */
  readonly touches: readonly Message[];
  /** The number of the study that it comes from, in its search. */
  readonly scope?: number;
}

export type Effects = Pick<Seen, 'changed' | 'cells' | 'overwrites'>;

/** What a request has done, from the states before and after it. */
export function effectsBetween(before: readonly Fact[], after: readonly Fact[], comparer: FactComparer): Effects {
  const changes = changesBetween(before, after, comparer);
  const replaced = comparer.minus(before, after).filter(([source]) => isKept(source));
  return {
    // A value that moves to another item, as the flag of a default address does, is in none of the changes.
    changed: comparer.differing(before, after),
    cells: changes.map(({ path }) => path),
    overwrites: replaced.map((fact) => ({ source: fact[0], shape: comparer.formsOf(fact).shape })),
  };
}

export const isWriter = ({ writes }: Profile): boolean => writes.size > 0;

/** Timers that nothing follows are timeouts that have ended unused. */
export const withoutLastTimers = (steps: readonly AppStep[]): readonly AppStep[] =>
  steps.slice(0, steps.findLastIndex(({ kind }) => kind !== 'timer') + 1);

/** @param hidden what the request writes although no message names it */
export function touchesOf(messages: readonly Message[], hidden: readonly string[] = []): readonly Message[] {
  const touches: Message[] = [];
  let transactionAt = 0;
  for (const message of messages) {
    const mayHide = message.writes.size > 0 || message.reads.has(ANY);
    const touch = mayHide ? { ...message, writes: new Set([...message.writes, ...hidden]) } : message;
    if (message.transaction === 'begin') transactionAt = touches.length;
    touches.push(message.transaction === 'end' ? { ...touch, ...joined([...touches.slice(transactionAt), touch]) } : touch);
  }
  return touches;
}

/** The use of memory and files, which no message shows. */
function accessInApp({ method, result, steps, changed }: Seen, writesElsewhere: boolean): Access {
  const reads = new Set([DATA_FILES]);
  const writes = new Set<string>();
  const hasStore = result.messages.some(isToStore);

  // A request without a store may also read temporary files.
  if (!hasStore) reads.add(FILES);
  if (steps.some(({ kind }) => kind === 'disk')) writes.add(FILES);
  if (changed.some((source) => kindOf(source) === 'file')) writes.add(DATA_FILES);

  const waits = withoutLastTimers(steps).some(({ kind }) => kind === 'timer');
  const changesOnlyMemory = changed.length > 0 && !writesElsewhere && !writes.has(FILES);
  if (!hasStore || waits || changesOnlyMemory) reads.add(MEMORY);
  if (reads.has(MEMORY) && (!isReadMethod(method) || changed.length > 0)) writes.add(MEMORY);
  return { reads, writes };
}

export function profileOf(seen: Seen): Profile {
  const named = joined(seen.result.messages);
  // Triggers, functions and scripts write what no message names.
  const hidden = seen.changed.filter((source) => kindOf(source) === 'stored' && !named.writes.has(source));
  const elsewhere = { reads: named.reads, writes: new Set([...named.writes, ...hidden]) };
  const inApp = accessInApp(seen, elsewhere.writes.size > 0);
  return { ...seen, ...joined([elsewhere, inApp]), touches: touchesOf(seen.result.messages, hidden) };
}
