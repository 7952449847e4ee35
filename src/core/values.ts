/** Checks and conversions of single values, for every layer. */

export const isObject = (value: unknown): value is object => typeof value === 'object' && value !== null;

/** The message of an error, or any other thrown value as a string. */
export const messageOf = (error: unknown): string => (error instanceof Error ? error.message : String(error));

/** 32 bits as eight digits. */
export const hex = (word: number): string => (word >>> 0).toString(16).padStart(8, '0');
