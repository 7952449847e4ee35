/** Faults for what only some runs of an open-ended scenario have: a disk that a `catch` block writes to, a host that a recovery starts. */
import type { Fault } from '../../src/core/fault.js';
import type { Random } from '../../src/core/ports.js';
import { type Dormancy, type FaultDraw, OTHER_HOST, type Use, USES } from '../../src/core/run.js';
import type { Capability } from '../../src/core/seams.js';
import type { DrawableScenario } from './case.js';

/** What any simulation may turn out to use. */
export const OPEN_CAPABILITIES: readonly Capability[] = [
  'network',
  'disk',
  'process',
  'clock',
  'schedule',
  'database',
  'service',
  'resource',
  'connections',
  'simulation',
  'postgres',
  'redis',
  'aws',
];

/** Episodes on other hosts are numbered from here, so that their labels differ from those on the servers of the budget. */
export const OTHER_HOST_EPISODES = 100;

const usesOf = ({ needs, onlyDatagrams }: Fault): readonly Use[] =>
  USES.filter((use) => (use === 'datagrams' ? onlyDatagrams === true : needs.includes(use)));

const dormancyOf = (fault: Fault, isNamed: boolean): Dormancy => ({
  uses: usesOf(fault),
  stops: fault.needs.includes('process'),
  ...(isNamed ? { named: true } : {}),
});

/** The fault on servers of the budget. It is dormant if it needs something that the scenario is not known to use. */
export function onServers(draw: FaultDraw, fault: Fault, scenario: DrawableScenario, isNamed: boolean): FaultDraw {
  const isKnown = (use: Use): boolean => (use === 'datagrams' ? scenario.sendsDatagrams !== false : scenario.offers.includes(use));
  return usesOf(fault).every(isKnown) ? draw : { ...draw, dormant: dormancyOf(fault, isNamed) };
}

/** The fault on a host outside the budget. Empty if its parameters name no such host. */
export function onOtherHost(draw: FaultDraw, fault: Fault, scenario: DrawableScenario, isNamed: boolean, random: Random): FaultDraw[] {
  if (!JSON.stringify(draw.params).includes(JSON.stringify(OTHER_HOST))) return [];
  // Most programs have one such host, but every one must be within reach.
  let nth = 1;
  while (random.chance(nth === 1 ? 1 : 2, 3)) nth++;
  return [{ ...draw, dormant: { ...dormancyOf(fault, isNamed), host: { nth, clients: scenario.clientHosts ?? [] } } }];
}

/** A named fault of services is dormant where no host is known as an outside service. It then acts on the hosts that there are. */
export const onUnmarkedHosts = (draw: FaultDraw): FaultDraw =>
  draw.dormant?.uses.includes('service') === true ? { ...draw, dormant: { ...draw.dormant, unmarked: true } } : draw;
