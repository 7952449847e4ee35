/**
 * Which transactions may use the reserve of a full store. Reading or deleting an actor takes space first: for its claim, a stored result, or a
 * state that was derived. Reads get only half of the reserve, so that they cannot keep an operator from deleting.
 */

export const RESERVE_SHARE = { writes: 0, reads: 0.5, deletions: 1, runtime: 1 } as const;

/** What the code of an actor has changed in one run. */
export interface RunChanges {
  /** `same` also for an initial or migrated state that is stored as it was derived. */
  readonly state: 'same' | 'shorter' | 'rewritten';
  /** Null deletes a key or a reminder. */
  readonly writes: { readonly cleared: boolean; readonly entries: ReadonlyMap<string, object | null> };
  readonly reminders: ReadonlyMap<string, { readonly why: string; readonly after: object | null }>;
  /** No call is served without the commit of `onActivate`. */
  readonly isHook: boolean;
}

export function reserveShareOf({ state, writes, reminders, isHook }: RunChanges): number {
  let adds = state === 'rewritten';
  let removes = state === 'shorter' || writes.cleared;
  for (const value of writes.entries.values()) {
    if (value === null) removes = true;
    else adds = true;
  }
  for (const { why, after } of reminders.values()) {
    if (after === null) removes = true;
    else if (why === 'set') adds = true;
  }
  if (removes && !adds) return RESERVE_SHARE.deletions;
  return removes || !adds || isHook ? RESERVE_SHARE.reads : RESERVE_SHARE.writes;
}
