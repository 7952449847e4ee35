import type { Micros } from './ports.js';

export const SECOND: Micros = 1_000_000;
