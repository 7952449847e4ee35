/** Makes the overview of a run in the thread that simulates it, from the catalogue and without a trace. */
import { checksOf } from '../../reports/overview/checks.js';
import { HappeningsWatch, readTypesOf } from '../../reports/overview/happenings.js';
import type { Overview } from '../../reports/overview/overview.js';
import type { Catalogue } from '../../src/core/catalogue.js';
import { meaningOf } from '../../src/core/event-descriptions.js';
import type { Run } from '../../src/core/run.js';
import type { Scenario } from '../../src/core/scenario.js';
import type { TraceListener } from '../../src/core/trace.js';
import { descriptionsOf } from './describer.js';

export interface OverviewWatch {
  readonly listener: TraceListener;
  overviewOf(run: Run): Overview;
}

export function overviewWatch(scenario: Scenario, catalogue: Catalogue): OverviewWatch {
  const descriptions = descriptionsOf(scenario, catalogue.events);
  const isRead = readTypesOf(descriptions);
  const watch = new HappeningsWatch();
  const mappings = catalogue.specified?.get(scenario.id) ?? catalogue.mappings ?? [];
  return {
    listener(event) {
      if (isRead(event.body.type)) watch.observe({ ...event, meaning: event.meaning ?? meaningOf(descriptions, event.body) });
    },
    overviewOf: (run) => ({ system: scenario.summary, ...watch.happenings(run), checks: checksOf(run, scenario.invariants, mappings) }),
  };
}
