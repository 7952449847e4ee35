/**
 * An operation that throws has an unknown outcome, which every guarantee allows. So an error that nothing explains must fail the run itself, or a
 * system could pass by throwing whenever it would be wrong.
 */
import { isOperationFailed, RequestError } from '../sim.js';
import type { WorkloadOptions } from './workload-types.js';

export const CALM_ERRORS = {
  check: 'no error without a fault',
  expected: 'an operation does not throw while nothing is disturbed',
  remedy: "If it is an expected rejection without effect, throw OperationFailed. Allow other errors with the option 'mayThrow'.",
} as const;

/** A client's own timeout says no more than that of the workload: a correct operation may wait, as for a lock. */
const isTimeout = (error: unknown): boolean =>
  error instanceof RequestError ? error.code === 'timeout' : (error as Partial<Error> | undefined)?.name === 'TimeoutError';

export class CalmErrors {
  /** False until every node is ready. */
  isReady = false;
  /** The kinds of operation that have succeeded, each with its node. Before that, the node may be starting, or be no leader. */
  readonly #working = new Set<string>();
  readonly #mayThrow: WorkloadOptions['mayThrow'];
  readonly #isDisturbed: () => boolean;

  constructor(mayThrow: WorkloadOptions['mayThrow'], isDisturbed: () => boolean) {
    this.#mayThrow = mayThrow;
    this.#isDisturbed = isDisturbed;
  }

  /** Call it when an operation begins. The result says whether an error of that operation fails the run. */
  begin(name: string, node: string): (error: unknown) => boolean {
    const mustWork = this.isReady && this.#working.has(`${name} ${node}`);
    return (error) => mustWork && !isOperationFailed(error) && !isTimeout(error) && !this.#isDisturbed() && !this.#isAllowed(error);
  }

  succeeded(name: string, node: string): void {
    this.#working.add(`${name} ${node}`);
  }

  #isAllowed(error: unknown): boolean {
    return typeof this.#mayThrow === 'function' ? this.#mayThrow(error as Error) : this.#mayThrow === true;
  }
}
