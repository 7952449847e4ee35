/** Units of all platform interfaces. */

/** An integer number of microseconds. */
export type Micros = number;

/** A key or value of the database. Keys are ordered as unsigned bytes. */
export type Bytes = Uint8Array;
