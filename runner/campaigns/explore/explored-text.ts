/** Reports a search at the terminal: how much of its space it covered, and its result. */
import { joinedCaveats } from '../../../reports/caveat-lines.js';
import { counted, grouped, printable } from '../../../reports/text.js';
import type { ExploreReport, Search } from './search.js';

const SHARE = 100;

/** Share of the decisions that were not varied, in percent. */
export const beyondPercent = ({ beyond, decisions }: Pick<ExploreReport, 'beyond' | 'decisions'>): number =>
  decisions === 0 ? 0 : Math.round((SHARE * beyond) / decisions);

export function exploredText(report: ExploreReport, { run, depth, faults }: Search, wallMs: number): string {
  const { runs, cut, states, longest, beyond, decisions } = report;
  const subject = run.bug === undefined ? run.scenario : `${run.scenario} with ${run.bug}`;
  const lines = [
    `explored ${subject}: ${bound(depth, faults)}`,
    `  ${counted(runs, 'run')} in ${(wallMs / 1_000).toFixed(1)} s, ${grouped(cut)} of them ended early in a state that was already searched; ${counted(states, 'state')}`,
    `  beyond the depth: ${grouped(beyond)} of ${counted(decisions, 'decision')} (${beyondPercent(report)} %) were not varied; the longest run has ${counted(longest, 'decision')}`,
    ...(report.failure === undefined ? ['  not tried: faults of hosts, disks and the network; use --crash-points, or a storm'] : []),
    ...joinedCaveats(report.caveats).map((caveat) => `  caveat in ${counted(caveat.runs, 'run')}: ${printable(caveat.text)}`),
    `  ${verdictText(report)}`,
  ];
  return `${lines.join('\n')}\n`;
}

const bound = (depth: number, faults: number): string =>
  `the first ${counted(depth, 'scheduling decision')} of each run, and faults in at most ${counted(faults, 'commit')}`;

function verdictText({ cutShort, failure, runs, routes, turns }: ExploreReport): string {
  const part = `${grouped(runs)} of ${grouped(routes)} known routes were run`;
  const fully =
    turns === undefined || turns === 0 ? '' : `, among them all with fewer than ${counted(turns, 'deviation')} from the default schedule`;
  switch (cutShort) {
    case undefined:
      return 'exhausted: no schedule and no outcome of a commit within this bound violates an invariant';
    case 'runs':
      return `not exhausted, so undecided: the search reached its bound on runs without a failure (${part}${fully}); raise --runs, or lower --depth`;
    case 'interrupted':
      return `not exhausted, no failure found: the search was interrupted (${part}${fully})`;
    case 'failure':
      return `a run failed with ${counted(failure?.route.filter((choice) => choice > 0).length ?? 0, 'deviation')} from the default schedule, and the search ended there (${part})`;
  }
}
