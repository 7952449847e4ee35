/** Every tolerance. Each learns with the rules of those before it, and the first that covers a difference gives its excuse. */
import { attempts } from './attempts.js';
import { bestEffort } from './best-effort.js';
import { caches } from './caches.js';
import { credentials } from './credentials.js';
import { deliveries } from './deliveries.js';
import { ids } from './ids.js';
import { ignored } from './ignored.js';
import { jobData } from './job-data.js';
import { jobProgress } from './job-progress.js';
import { logs } from './logs.js';
import { order } from './order.js';
import { passingStates } from './passing-states.js';
import { polls } from './polls.js';
import { randomValues } from './random-values.js';
import { repeatedCalls } from './repeated-calls.js';
import { repeatedMessages } from './repeated-messages.js';
import { temporary } from './temporary.js';
import { times } from './times.js';
import type { Tolerance } from './tolerance.js';

export const TOLERANCES: readonly Tolerance[] = [
  credentials,
  repeatedCalls,
  temporary,
  randomValues,
  times,
  order,
  ids,
  caches,
  logs,
  ignored,
  polls,
  repeatedMessages,
  attempts,
  jobProgress,
  deliveries,
  bestEffort,
  jobData,
  passingStates,
];
