/**
 * An operation that throws has an unknown outcome, which every guarantee allows. So an error that nothing explains must fail the run itself, or a
 * system could pass by throwing whenever it would be wrong.
 */
import type { ErrorRule } from '../error-rule.js';
import { isOperationFailed, RequestError } from '../sim.js';

export const CALM_ERRORS = {
  check: 'no error without a fault',
  expected: 'an operation does not throw while nothing is disturbed',
  remedy: "If it is an expected rejection without effect, throw OperationFailed. Allow other errors with the option 'mayThrow'.",
} as const;

/** A client's own timeout says no more than that of the workload: a correct operation may wait, as for a lock. */
const isTimeout = (error: unknown): boolean =>
  error instanceof RequestError ? error.code === 'timeout' : (error as Partial<Error> | undefined)?.name === 'TimeoutError';

/** A kind of operation at one node. */
export interface Route {
  readonly name: string;
  readonly node: string;
}

export class CalmErrors {
  /** False until every node is ready. */
  isReady = false;
  /** The routes that have succeeded. Before that, the node may be starting, or be no leader. */
  readonly #working = new Set<string>();
  readonly #doubted = new Map<string, Route>();
  readonly #rule: ErrorRule;
  readonly #isDisturbed: () => boolean;

  constructor(rule: ErrorRule, isDisturbed: () => boolean) {
    this.#rule = rule;
    this.#isDisturbed = isDisturbed;
  }

  /** The routes that have thrown without a fault, and have not worked since. */
  get doubted(): readonly Route[] {
    return [...this.#doubted.values()];
  }

  /**
   * Call it when an operation begins. The result gives the error or the cause that fails the run, if any.
   * @param mayFail whether correct systems reject this kind of operation.
   */
  begin(name: string, node: string, mayFail: boolean): (error: unknown) => { readonly error: unknown } | undefined {
    const route = `${name} ${node}`;
    const { isReady } = this;
    const hasWorked = this.#working.has(route);
    return (error) => {
      const isCalm = isReady && !this.#isDisturbed();
      const unexpected = this.#rule.unexpectedIn(error, !isCalm);
      if (unexpected !== undefined) return { error: unexpected };
      if (isOperationFailed(error)) this.#doubted.delete(route);
      if (!isCalm || mayFail || isOperationFailed(error) || isTimeout(error) || this.#rule.expects(error)) return undefined;
      if (hasWorked) return { error };
      if (!this.#working.has(route)) this.#doubted.set(route, { name, node });
      return undefined;
    };
  }

  succeeded(name: string, node: string): void {
    this.#working.add(`${name} ${node}`);
    this.#doubted.delete(`${name} ${node}`);
  }
}
