/** The message with which a program learns that a function cannot be simulated. Programs wrap and print errors, so only its text is sure to arrive. */
import type { NodeId } from './ports.js';

export const refusalText = (node: NodeId, api: string, remedy: string): string =>
  `host ${node} used ${api}, which cannot be simulated; ${remedy}`;

const REFUSAL = /host \S+ used .+?, which cannot be simulated; .+/;

/** The first such message in a text, up to the end of its line. */
export const refusalIn = (text: string): string | undefined => REFUSAL.exec(text)?.[0];
