/** Which branches of the runtime the generators reach. A drill is a script, so a branch that only drills reach meets no trouble that its author has not foreseen. */
import type { Branch } from './instrument.js';
import { branchLine, failureLines, percent, reaching, section } from './report.js';
import type { SeedResult } from './seed-runner.js';

/** The first `seeds` seeds of the default storm leave `unreached` branches of the core to drills or to no run. The release run allows no more. */
export const RECORDED: { readonly seeds: number; readonly unreached: number } = { seeds: 1000, unreached: 299 };

export interface Reach {
  readonly storm: readonly SeedResult[];
  readonly branches: number;
  readonly never: readonly Branch[];
  readonly onlyInDrills: readonly { readonly branch: Branch; readonly drills: readonly string[] }[];
}

export interface ReachVerdict {
  readonly passes: boolean;
  readonly message: string;
}

/** @param drills the ids of the scenarios that are drills */
export function reachOf(storm: readonly SeedResult[], branches: readonly Branch[], drills: readonly string[]): Reach {
  const unreached = branches
    .map((branch) => ({ branch, drills: [...new Set(reaching(storm, branch).map(({ scenario }) => scenario))].sort() }))
    .filter((one) => one.drills.every((id) => drills.includes(id)));
  return {
    storm,
    branches: branches.length,
    never: unreached.filter((one) => one.drills.length === 0).map(({ branch }) => branch),
    onlyInDrills: unreached.filter((one) => one.drills.length > 0),
  };
}

const unreachedIn = ({ never, onlyInDrills }: Reach): number => never.length + onlyInDrills.length;

export function reachReport(reach: Reach): string {
  const { storm, branches, never, onlyInDrills } = reach;
  const share = (count: number): string => `${count} of ${branches} branches unreached: ${percent(count / Math.max(1, branches))}`;
  return [
    ...section('Seeds that fail', failureLines(storm)),
    ...section('Branches that no seed reaches', never.map(branchLine)),
    ...section(
      'Branches that only drills reach',
      onlyInDrills.map(({ branch, drills }) => `${branchLine(branch)} (except in ${drills.join(', ')})`),
    ),
    `${storm.length} seeds leave ${share(never.length)}.`,
    `Without drills, they leave ${share(unreachedIn(reach))}.`,
  ].join('\n');
}

/** A failing seed may end early or take paths that no correct run takes, so it spoils the count. */
export function verdictOn(reach: Reach, recorded: number): ReachVerdict {
  const unreached = unreachedIn(reach);
  const record = 'RECORDED in tools/mutants/reach.ts';
  if (reach.storm.some(({ failed }) => failed.length > 0))
    return { passes: false, message: 'Some seeds fail, so the count cannot be compared with the recorded one. Repair them first.' };
  if (unreached > recorded)
    return {
      passes: false,
      message: `That is more than the ${recorded} of ${record}. For each new branch, widen a generator, make it an assertion, or delete the code.`,
    };
  return {
    passes: true,
    message: unreached < recorded ? `That is fewer than ${recorded}, so lower ${record}.` : 'That is the recorded number.',
  };
}
