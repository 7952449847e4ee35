/** Lines of the user's code that are known before their event is emitted. They are no part of the event, because they name files. */
import type { ProgramEvent } from '../core/ports.js';

const sources = new WeakMap<ProgramEvent, string>();

export const keepSource = (event: ProgramEvent, line: string): void => void sources.set(event, line);

export const keptSource = (event: ProgramEvent): string | undefined => sources.get(event);
