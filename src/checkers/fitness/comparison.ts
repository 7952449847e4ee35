/** Compares a system with itself. That needs no model of its timing, and so notices any lasting slowness or waste that faults leave behind. */
import type { EventDescription, EventDescriptions } from '../../core/event-descriptions.js';
import { type CountingChecker, type Invariant, violationAt, type ViolationDetails } from '../../core/invariant.js';
import { type Figures, figuresText, type MeasurementEvent, measurementText } from '../../core/measurement.js';

/** How much of each figure a system may have, in percent of what it had before. */
const ALLOWED_PERCENT = { micros: 200, transactions: 150, storedBytes: 100, successPercent: 80 } as const;
/** The margin of a probe in which no operation may fail. */
export const ALL_SUCCEED: Figures = { successPercent: 100 - ALLOWED_PERCENT.successPercent };
const NAMES = Object.keys(ALLOWED_PERCENT) as readonly (keyof Figures)[];

const isWorse = (name: keyof Figures, value: number, than: number): boolean => (name === 'successPercent' ? value < than : value > than);

function mapped(figures: Figures, change: (name: keyof Figures, value: number) => number): Figures {
  return Object.fromEntries(NAMES.flatMap((name) => (figures[name] === undefined ? [] : [[name, change(name, figures[name])]])));
}

/** @param margins are added, for what varies even in a healthy system. */
export const limitsAfter = (before: Figures, margins: Figures): Figures =>
  mapped(before, (name, value) => Math.floor((value * ALLOWED_PERCENT[name]) / 100) + (margins[name] ?? 0));

/** The worse value of each figure. */
export const worstFigures = (one: Figures, other: Figures): Figures =>
  mapped({ ...other, ...one }, (name, value) => (isWorse(name, other[name] ?? value, value) ? (other[name] ?? value) : value));

/** The first figure that is beyond its limit. */
export const exceededFigure = (figures: Figures, limits: Figures): keyof Figures | undefined =>
  NAMES.find((name) => figures[name] !== undefined && limits[name] !== undefined && isWorse(name, figures[name], limits[name]));

export const fitnessInvariant: Invariant<MeasurementEvent> = {
  id: 'as-good-as-before',
  statement: 'After faults and restarts, the system is as good as before: as fast, as successful and as economical.',
  kind: 'eventually',
  eventTypes: ['fitness.measured'],
  allowsNoEvents: true,
  start(): CountingChecker<MeasurementEvent> {
    let violation: ViolationDetails | undefined;
    return {
      comparisons: 0,
      observe(event) {
        const { probe, when, before, after, limits } = event.body;
        const name = event.body.type === 'fitness.measured' ? exceededFigure(after, limits) : undefined;
        this.comparisons++;
        if (name === undefined) return undefined;
        const limit = `${name === 'successPercent' ? 'at least' : 'at most'} ${figuresText({ [name]: limits[name] })}`;
        violation ??= {
          ...violationAt(event, `${probe}: ${limit} ${when}`, measurementText(event.body)),
          seenInIds: `${probe}: ${figuresText(before)} at first; ${figuresText(after)} ${when}`,
        };
        return undefined;
      },
      finish: () => violation,
    };
  },
};

const measured: EventDescription<MeasurementEvent> = { sentence: (event) => `measures ${measurementText(event)}` };

export const fitnessEvents = { 'fitness.measured': measured } as EventDescriptions;
