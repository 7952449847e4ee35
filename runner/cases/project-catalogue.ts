/**
 * The catalogue of a user's project, for threads and processes. Parts are functions, which cannot be sent to a thread, so each thread loads
 * the modules that the query of this module's address names.
 */
import { faults } from '../../faults/index.js';
import { invariants } from '../../invariants/index.js';
import { keepStandIns } from '../../src/sim/guard.js';
import { recordSources } from '../runs/source-lines.js';
import type { Catalogue } from './catalogue.js';
import { type ProjectModules, partsOf } from './project-parts.js';

process.setSourceMapsEnabled(true);
// Node's default. The threads of storms keep no stacks, but a user's program may read them, and must find the same in every command.
Error.stackTraceLimit = 10;
// Before the user's modules are loaded, so that each simulation serves the functions that they take from the global object.
keepStandIns();
const modules = JSON.parse(new URL(import.meta.url).searchParams.get('modules') ?? '{}') as ProjectModules;
const parts = await partsOf(modules);

export const { pathOf } = parts;

// Both take long to load, and most programs of users need neither.
const kelpie = modules.withKelpie ? (await import('../../scenarios/kelpie-catalogue.js')).catalogue : undefined;
const own = kelpie?.scenarios ?? [];
const specified = [...own, ...parts.scenarios.filter(({ runsKelpie }) => runsKelpie === true)].map(({ id }) => id);
const mappings = specified.length === 0 ? [] : (await import('../../specs/index.js')).mappings;

export const catalogue: Catalogue = {
  scenarios: [...parts.scenarios, ...own],
  faults: [...faults, ...parts.faults],
  invariants: [...parts.invariants, ...invariants],
  bugs: kelpie?.bugs ?? [],
  mappings,
  specified: new Set(specified),
  recorder: recordSources,
};
