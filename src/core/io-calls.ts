/** Tells observers of each call of I/O while its caller is on the stack, so that a report can name one that repeats for ever. */
import type { NodeId } from './ports.js';

/** @param operation of the disk, `send`, or `empty` for a call that reaches no device. @param target a path or a host */
export type IoListener = (node: NodeId, operation: string, target: string) => void;

const listeners = new Set<IoListener>();

/** Returns the function that stops listening. */
export function listenForIo(listener: IoListener): () => void {
  listeners.add(listener);
  return () => void listeners.delete(listener);
}

export const callsIo: IoListener = (node, operation, target) => {
  if (listeners.size === 0) return;
  for (const listener of listeners) listener(node, operation, target);
};
