/**
 * The messages with which the programs of a run have learnt that a function cannot be simulated. Programs wrap and print errors, so only
 * the text of a message is sure to arrive.
 */
import type { NodeId } from '../../core/ports.js';

export class Refusals {
  /** By their part before the remedy, which a logger may cut off or escape. */
  readonly #messages = new Map<string, string>();

  /** Returns the message. */
  add(node: NodeId, api: string, remedy: string): string {
    const fact = `host ${node} used ${api}, which cannot be simulated`;
    return this.#messages.getOrInsert(fact, `${fact}; ${remedy}`);
  }

  /** The earliest message that this text repeats. */
  quotedIn(text: string): string | undefined {
    for (const [fact, message] of this.#messages) if (text.includes(fact)) return message;
    return undefined;
  }
}
