/** The earlier result with which a later run of the same case is compared. */
import type { Verdict } from '../../src/core/run.js';

export interface Expected {
  readonly verdict: Verdict;
  /** The first violated invariant. */
  readonly invariant: string | null;
  /** See `identityOf`. Without it, the check and the signature are compared. */
  readonly identity?: string | undefined;
  readonly signature: string;
  /** Empty if the run did not complete, or if its hash is unknown. */
  readonly traceHash: string;
}
