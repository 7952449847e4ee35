import type { UsualCoverage } from '../../src/core/catalogue.js';

export const usualCoverage: UsualCoverage = { runs: 1, goals: {}, faults: {} };
