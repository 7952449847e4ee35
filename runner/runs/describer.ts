/** Joins the descriptions that apply to the events of a scenario. */
import type { EventDescriptions } from '../../src/core/event-descriptions.js';
import type { Scenario } from '../../src/core/scenario.js';
import { describer, type TraceListener } from '../../src/core/trace.js';
import { simulationEvents } from '../../src/simulation-api/simulation-events.js';

export type Described = Pick<Scenario, 'events' | 'sentences'>;

/** Where several describe a type, the scenario comes before its project, and the project before the framework. */
export const descriptionsOf = ({ events }: Described, ofProject: EventDescriptions = {}): EventDescriptions => ({
  ...simulationEvents,
  ...ofProject,
  ...events,
});

export const describerOf = (scenario: Described, ofProject?: EventDescriptions): TraceListener =>
  describer(descriptionsOf(scenario, ofProject), scenario.sentences);
