/** Stacks of errors that events report, for their `source`. They are no part of the events, because stacks name files of one machine. */
import type { ProgramEvent } from '../core/ports.js';

const stacks = new WeakMap<ProgramEvent, string>();

export const keepStack = (event: ProgramEvent, stack: string): void => void stacks.set(event, stack);

export const stackOf = (event: ProgramEvent): string | undefined => stacks.get(event);
