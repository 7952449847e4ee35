/** Stacks of errors that events report, for their `source`. They are no part of the events, because stacks name files of one machine. */
import type { ProgramEvent } from '../core/ports.js';

const stacks = new WeakMap<ProgramEvent, string>();

export const keepStack = (event: ProgramEvent, stack: string): void => void stacks.set(event, stack);

export const stackOf = (event: ProgramEvent): string | undefined => stacks.get(event);

const requests = new WeakMap<ProgramEvent, number>();

/** An event of a server gets the source of the client's `send` event with this index. */
export const keepRequest = (event: ProgramEvent, sent: number): void => void requests.set(event, sent);

export const requestOf = (event: ProgramEvent): number | undefined => requests.get(event);
