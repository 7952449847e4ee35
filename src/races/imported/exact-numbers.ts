/** JSON in which integers beyond 2^53 are bigints, as 64-bit ids need. */
import { JSONParse, JSONStringify } from 'json-with-bigint';

const LONG_NUMBER = /[:,[]\s*-?\d{16}/;

export const mayHaveLongNumber = (json: string): boolean => LONG_NUMBER.test(json);
export const parseExactly: (json: string) => unknown = JSONParse;
export const exactJson: (value: unknown) => string = JSONStringify;
