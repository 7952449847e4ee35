/** Reads what the descriptions of a project say about an event. */
import type { EventTrait } from '../src/core/event-descriptions.js';
import type { TraceEvent } from '../src/core/trace.js';

export const subjectOf = ({ meaning }: TraceEvent): string | undefined => meaning?.subject;

export const linksOf = ({ meaning }: TraceEvent): readonly string[] => meaning?.links ?? [];

/** Whether it has any of these traits. */
export const hasTrait = ({ meaning }: TraceEvent, ...traits: readonly EventTrait[]): boolean =>
  meaning?.traits.some((trait) => traits.includes(trait)) === true;
