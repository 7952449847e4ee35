import type { Mapping } from '../src/core/mapping.js';
import * as all from './all.js';

export const mappings: readonly Mapping[] = Object.values<Mapping>(all).sort((a, b) => (a.module < b.module ? -1 : 1));
