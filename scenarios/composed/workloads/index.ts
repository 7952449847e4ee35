/** Every workload. A new one meets all troubles, and gets a coverage goal with each. `../node.ts` lists the types of actors. */
import type { WorkloadPart } from '../parts.js';
import { agents, requests } from './agents.js';
import { alarms } from './alarms.js';
import { applications } from './applications.js';
import { bank } from './bank.js';
import { notebooks } from './notebooks.js';
import { programs } from './programs.js';
import { sandboxes } from './sandboxes.js';

export const WORKLOADS: readonly WorkloadPart[] = [bank, alarms, notebooks, programs, applications, agents, requests, sandboxes];
