/** The lines of a stored trace. */
import { ofObject } from './fields.js';

/** 0.1.0 called the incarnation `life`, and up to 0.10.0 an event had both names. */
export const upgradedEvent = ofObject(({ life, ...event }) => ({ incarnation: life, ...event }));
