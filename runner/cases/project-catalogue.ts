/**
 * The catalogue of a user's project, for threads and processes. Parts are functions, which cannot be sent to a thread, so each thread loads
 * the modules that the query of this module's address names.
 */
import { keepStandIns } from '../../src/sim/guard/guard.js';
import { noteEnvironment } from '../output/secret-sources.js';
import { type ProjectModules, partsOf } from './project-parts.js';

process.setSourceMapsEnabled(true);
// Node's default. The threads of storms keep no stacks, but a user's program may read them, and must find the same in every command.
Error.stackTraceLimit = 10;
// Before the user's modules are loaded, so that each simulation serves the functions that they take from the global object.
keepStandIns();
const modules = JSON.parse(new URL(import.meta.url).searchParams.get('modules') ?? '{}') as ProjectModules;

export const { catalogue, pathOf } = await partsOf(modules).finally(noteEnvironment);
