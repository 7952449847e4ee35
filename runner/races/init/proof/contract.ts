/** What `init` and the process that tries its description tell each other. */

/** What a request did in the tests. */
export interface Expected {
  readonly name: string;
  /** Undefined if any success will do. A second user's request ran after that of the first, and is now sent alone. */
  readonly status: number | undefined;
  readonly writes: boolean;
  /** Whether the response is known to have had no error of GraphQL or JSON-RPC. */
  readonly isClean: boolean;
}

export interface ProofOrder {
  /** Of the description. */
  readonly file: string;
  readonly expected: readonly Expected[];
}

export interface Mismatch {
  readonly name: string;
  readonly reason: string;
  readonly remedy: string;
  /** Whether the app has no such route. */
  readonly isUnserved?: boolean;
}

export interface Proof {
  /** Why no request could be sent. */
  readonly obstacle?: string;
  readonly mismatches: readonly Mismatch[];
  /** A sentence for each server that the app has looked for in vain. */
  readonly unreached: readonly string[];
}
