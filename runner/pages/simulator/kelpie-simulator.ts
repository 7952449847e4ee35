/** The script of the worker that simulates Kelpie's own scenarios. */
import { faults } from '../../../faults/index.js';
import { bugs } from '../../../scenarios/bugs/index.js';
import { scenarios } from '../../../scenarios/index.js';
import { serveSimulations } from './simulator.js';
import { kelpieEvents } from '../../../src/kelpie/events/descriptions.js';

serveSimulations({ scenarios, faults, bugs, events: kelpieEvents });
