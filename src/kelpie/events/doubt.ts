/** Why a node cannot say whether a failed call has taken effect. */
export const DOUBTS = {
  interrupted: 'its code was interrupted after it had called another actor or begun a record',
  unfinished: 'its operation is unfinished, or was dropped half way',
  thrown: 'its code has thrown an indeterminate error',
  commit: 'the result of its commit is unknown',
  suspected: 'a node was lost during an earlier run of it',
  hook: 'onActivate has failed with an indeterminate error',
  joined: 'another copy of it is still running',
  unanswered: 'the node to which it was forwarded has not responded',
  reported: 'the node to which it was forwarded says so',
  stopping: 'the node stops before the call has ended',
} as const;

export type Doubt = keyof typeof DOUBTS;

/** The reason of a rollback after which the task runs again at once, which makes no error uncertain. */
export const FORCED = 'forced by the simulation';
