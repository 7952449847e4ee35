/** Codes from FoundationDB's `fdb.options`. */
import type { AtomicOperation, StreamingMode } from '../core/ports.js';

export const MUTATION_CODES: Readonly<Record<AtomicOperation, number>> = {
  add: 2,
  'bit-and': 6,
  'bit-or': 7,
  'bit-xor': 8,
  'append-if-fits': 9,
  max: 12,
  min: 13,
  'set-versionstamped-key': 14,
  'set-versionstamped-value': 15,
  'byte-min': 16,
  'byte-max': 17,
  'compare-and-clear': 20,
};

export const MODE_CODES: Readonly<Record<StreamingMode, number>> = {
  'want-all': -2,
  iterator: -1,
  exact: 0,
  small: 1,
  medium: 2,
  large: 3,
  serial: 4,
};
