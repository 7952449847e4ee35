/**
 * When each error code is justified. `retriable`: the condition is temporary, so without faults a retry must succeed in the end. `final`: a
 * retry cannot help, so the request itself must give the cause. Codes that are not listed belong to other programs and are not judged.
 */

export interface Refusal {
  readonly kind: 'retriable' | 'final';
  /** Completes "the code is justified if ...". */
  readonly cause: string;
}

export const REFUSALS: ReadonlyMap<string, Refusal> = new Map(
  Object.entries({
    'transaction-conflict': { kind: 'retriable', cause: 'other transactions keep changing the same keys first' },
    'commit-unknown': { kind: 'retriable', cause: 'the database did not report whether it committed' },
    'node-unavailable': { kind: 'retriable', cause: 'a node is starting, stopped or unreachable' },
    'store-unavailable': { kind: 'retriable', cause: 'a disk or the database cannot be used' },
    timeout: { kind: 'retriable', cause: 'the response takes longer than the deadline' },
    'not-owner': { kind: 'retriable', cause: 'the actor is moving to another node' },
    'lease-lost': { kind: 'retriable', cause: 'a node could not renew its lease in time' },
    overloaded: { kind: 'retriable', cause: 'a queue, a log or a node is full' },
    'actor-deactivated': { kind: 'retriable', cause: 'the actor is being deactivated' },
    'shutting-down': { kind: 'retriable', cause: 'a node is stopping' },
    'actor-error': { kind: 'final', cause: "the actor's own code throws" },
    'not-found': { kind: 'final', cause: 'the requested object does not exist' },
    'already-exists': { kind: 'final', cause: 'the object to create exists' },
    'idempotency-mismatch': { kind: 'final', cause: 'the idempotency key was used for another request' },
    'in-progress': { kind: 'final', cause: 'another request with the same idempotency key is running' },
    'invalid-argument': { kind: 'final', cause: 'an argument is invalid or an account has too little money' },
    reentrant: { kind: 'final', cause: 'a call chain returns to an actor that is waiting in it' },
    'too-large': { kind: 'final', cause: 'the request alone exceeds a size limit' },
    corrupted: { kind: 'final', cause: 'stored data is damaged' },
  }),
);
