/** An election counts the votes in one transaction and records the primary in another one, without a second check. */
import { countVotes, type ElectPrimary } from '../../src/kelpie/membership/changes.js';
import { changeView, currentView } from '../../src/kelpie/membership/view.js';
import { kelpieBug } from './bug.js';

const electInTwoSteps =
  (countsAgain: boolean): ElectPrimary =>
  async (runtime, change, candidacy) => {
    let votes = countVotes(runtime, await currentView(runtime), candidacy);
    if (votes === undefined) return undefined;
    const { node, incarnation: life, emitter } = runtime;
    const term = candidacy.term + 1;
    const { decision, version } = await changeView(runtime, `election of ${node}`, change, (view) => {
      if (countsAgain) votes = countVotes(runtime, view, candidacy);
      return votes === undefined ? null : { primary: { node, life, term } };
    });
    if (decision === null) return undefined;
    emitter.emit({ type: 'primary.elect', term, nodeLife: life, ...votes, version });
    return term;
  };

export const splitElection = kelpieBug({
  id: 'split-election',
  summary: 'An election counts the votes and records the primary in separate transactions',
  spec: { module: 'KelpieClusterMembership', config: 'SplitElectionTransaction' },
  violates: 'term-monotonic',
  scenarios: ['false-suspicions', 'failing-nodes'],
  parts: () => ({ electPrimary: electInTwoSteps(false) }),
  repaired: () => ({ electPrimary: electInTwoSteps(true) }),
});
