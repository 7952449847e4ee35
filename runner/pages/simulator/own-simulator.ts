/** Simulates the scenarios of a user's module in a page. `runner/pages/own-simulator.ts` bundles this with the module. */
import { faults } from '../../../faults/index.js';
import type { Scenario } from '../../../src/core/scenario.js';
import { serveSimulations } from './simulator.js';
import { isObject } from '../../../src/core/values.js';

/** @param exported what the module exports: scenarios, or a config that lists them. */
export function serveOwn(exported: Readonly<Record<string, unknown>>): void {
  const values = Object.values(exported).filter(isObject);
  const listed = values.flatMap((value) => ('scenarios' in value && Array.isArray(value.scenarios) ? (value.scenarios as unknown[]) : []));
  const scenarios = [...values, ...listed].filter((value): value is Scenario => isObject(value) && 'id' in value && 'client' in value);
  serveSimulations({ scenarios, faults, bugs: [] });
}
