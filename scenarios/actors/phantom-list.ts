/**
 * Generated actors that list keys while they change them, so that Kelpie must merge buffered and stored keys. Some invocations fail at the end
 * and must leave all lists unchanged.
 */
import type { Scenario } from '../../src/core/scenario.js';
import { commitGoals, seen } from '../shared/builders/coverage-goals.js';
import { only } from '../shared/programs/generate.js';
import { programScenario } from '../shared/programs/program-scenario.js';

export const phantomList: Scenario = programScenario({
  id: 'phantom-list',
  summary: 'Keys are listed while the same invocation writes and deletes them',
  sometimes: {
    'list met a limit': seen('kv.list', ({ limited }) => limited),
    'list of nothing': seen('kv.list', ({ keys }) => keys.length === 0),
    'writes rolled back': commitGoals['writes rolled back'],
    'invocation tried again': commitGoals['invocation tried again'],
  },
  features: only('kv', 'lists', 'deletions', 'concurrency', 'throws', 'scribbles'),
});
