/** Describes the errors that end processes, and notices a program that cannot start at all. */
import type { NodeId } from '../../core/ports.js';
import type { WorldEvent } from '../../core/trace.js';
import { textOf } from './error-text.js';
import { keepBeside } from '../trace/event-sources.js';
import type { Process } from '../kernel/process.js';
import { withRealPaths } from './stack-paths.js';

/** So many that a program which fails every second start by chance hardly ever reaches it. */
export const FAILED_STARTS_MAX = 20;

export const failedStartsText = (node: NodeId, count: number, why: string): string =>
  `${node} failed at each of its last ${count} starts: ${why}`;

export interface Crash {
  readonly event: WorldEvent;
  readonly text: string;
  /** The text with its stack. */
  readonly whole: string;
  /** See `Run.thrown`. */
  readonly kind: string;
}

/** Node keeps the emitter of an unhandled 'error' event behind a symbol, and prints it with the crash. The stack only has the error's origin. */
function emitterOf(error: unknown): string | undefined {
  if (!(error instanceof Error)) return undefined;
  const symbol = Object.getOwnPropertySymbols(error).find(({ description }) => description === 'kEnhanceStackBeforeInspector');
  const enhance: unknown = symbol && Reflect.get(error, symbol);
  return typeof enhance === 'function' ? /^Emitted 'error' event on (.+) instance at:$/m.exec(String(enhance()))?.[1] : undefined;
}

/** Messages of the engine differ between Node versions, and stacks name files of this machine. So they are reported but not hashed. */
export function crashOf(error: unknown): Crash {
  const [text, stack] = [textOf(error), error instanceof Error ? withRealPaths(error.stack ?? '') : ''];
  const event: WorldEvent = { type: 'crash', error: error instanceof Error ? error.name : typeof error };
  keepBeside(event, { stack });
  const emitter = emitterOf(error);
  const unheard = emitter === undefined ? '' : `Nothing listens for the 'error' events of this ${emitter}.`;
  const code: unknown = error instanceof Error ? Reflect.get(error, 'code') : undefined;
  const kind = typeof code === 'string' || typeof code === 'number' ? `${event.error} ${code}` : event.error;
  return { event, text, kind, whole: [text, unheard, stack].filter((part, at) => at === 0 || part !== '').join('\n') };
}

/**
 * Counts the starts in a row at which a supervised program failed before it had waited for anything. No other host can change that, while a
 * program that fails after a refused connection may only be waiting for its database.
 */
export class FailedStarts {
  readonly #latest = new Map<NodeId, { readonly incarnation: number; readonly count: number }>();

  /** Returns why the run ends, if it does. */
  add({ node, incarnation, steps }: Process, why: string): string | undefined {
    if (steps > 1) return undefined;
    const before = this.#latest.get(node);
    const count = before?.incarnation === incarnation - 1 ? before.count + 1 : 1;
    this.#latest.set(node, { incarnation, count });
    return count < FAILED_STARTS_MAX ? undefined : failedStartsText(node, count, why);
  }
}
