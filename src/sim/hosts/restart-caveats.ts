/** A restart hides why a program died. These caveats name the error. */
import type { NodeId } from '../../core/ports.js';
import type { AdvisedCaveat } from '../../core/option-advice.js';
import type { Caveat } from '../../core/run.js';

const ERROR_CHARACTERS_MAX = 200;
/** Bounds the report of a program whose messages differ in words. */
const ERRORS_PER_HOST_MAX = 3;
const WORD = /[^\s'"`()]*[^\s'"`(),.:;]/g;
const VARIES = /\b\d|\b[\da-f-]*\d[\da-f-]{4,}\b/i;

export const restarted = (node: NodeId): AdvisedCaveat => ({
  id: `restarted/${node}`,
  text: `The program of '${node}' failed before any fault had acted, and was restarted.`,
  optionAdvice: "To see more, leave out its option 'restart'.",
});

/** The code is a result that a simulation may expect, or that a fault may explain. */
export const failedExit = (node: NodeId): AdvisedCaveat => ({
  id: `exit-code/${node}`,
  text: `The program of '${node}' exited with a code other than 0.`,
  optionAdvice: "If that is wrong, assert on the value of its 'finished'.",
});

/** Words with digits are ports, ids or times. Without them, one error has one caveat in all runs of a storm. */
function generalised(error: string): string {
  const [firstLine = ''] = error.split('\n');
  // A whole word goes, since the rest of a credential would no longer be masked.
  return firstLine.slice(0, ERROR_CHARACTERS_MAX).replace(WORD, (word) => (VARIES.test(word) ? 'N' : word));
}

export class UncaughtErrors {
  readonly #named = new Map<NodeId, Set<string>>();

  /** Undefined once the host has died of many different errors. */
  caveatOf(node: NodeId, thrown: string): Caveat | undefined {
    const error = generalised(thrown);
    const named = this.#named.get(node) ?? new Set();
    if (named.size === ERRORS_PER_HOST_MAX) return undefined;
    this.#named.set(node, named.add(error));
    return {
      id: `uncaught/${node}/${error}`,
      text: `The program of '${node}' died of an uncaught error, and was restarted: ${error}.`,
    };
  }
}
