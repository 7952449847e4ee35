/**
 * Each sequence gets a range of its own, so that a new id is recognized anywhere: in JSON, in a URL, in a column without a foreign key. The
 * ranges avoid round numbers, which amounts of money often are.
 */
export const FIRST_RANGE = 700_370_000;
const RANGE = 1_000_000;
const SEQUENCE_RANGES = 280;
const COUNTER_RANGES = 20;
export const END_OF_RANGES = FIRST_RANGE + RANGE * (SEQUENCE_RANGES + COUNTER_RANGES);

export const SPREAD_ID = /(?<![\da-zA-Z])[789]\d\d37\d{4}(?![\da-zA-Z])/;

/** @param firstId where the first range begins in this run */
export const startOfSequence = (firstId: number, nth: number): number => firstId + RANGE * (nth % SEQUENCE_RANGES);

/** For an item that the app uses as a sequence. */
export const startOfCounter = (firstId: number, nth: number): number => firstId + RANGE * (SEQUENCE_RANGES + (nth % COUNTER_RANGES));
