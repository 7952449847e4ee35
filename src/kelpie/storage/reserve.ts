/**
 * Which transactions may use the reserve of a full store. Reading or deleting an actor takes space first: for its claim, a stored result, or a
 * state that was derived. Each kind of work gets a larger share than those that must not be able to block it.
 */

/** `mixed` deletes something and adds something else, so it may well grow. */
export const RESERVE_SHARE = { writes: 0, mixed: 0.25, reads: 0.5, deletions: 0.75, runtime: 1 } as const;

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
  // What follows is usually a tombstone.
  if (writes.cleared) return RESERVE_SHARE.deletions;
  let adds = state === 'rewritten';
  let removes = state === 'shorter';
  for (const value of writes.entries.values()) {
    if (value === null) removes = true;
    else adds = true;
  }
  for (const { why, after } of reminders.values()) {
    if (after === null) removes = true;
    else if (why === 'set') adds = true;
  }
  if (!adds) return removes ? RESERVE_SHARE.deletions : RESERVE_SHARE.reads;
  if (isHook) return RESERVE_SHARE.reads;
  return removes ? RESERVE_SHARE.mixed : RESERVE_SHARE.writes;
}
