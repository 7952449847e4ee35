/** The verdict and the report of a search, from plain data. */
import { masked } from '../../reports/credentials.js';
import { failsSearch, type RaceFinding, type RacesReport } from './report/races-report.js';
import { withoutOperations } from '../../src/core/operations/request-operation.js';
import { EXIT } from '../../src/core/run.js';
import { acceptedPathOf } from '../files/accepted.js';
import { type Located, oneOfEachCode } from './same-code.js';
import { type Explored, untestedId } from './search/tally.js';
import { currentOrigin } from '../files/current-origin.js';
import { mayNameFinding } from '../stored/accepted.js';

export const EXIT_OF_VERDICT = { violation: EXIT.bug, pass: EXIT.clean, unknown: EXIT.undecided } as const;
const NOTHING_WRITES = 'anything at all, because no request writes; add one that does';
const NOTHING_COMPARED = 'anything at all, because no request changes what is compared; add a GET that shows the state';
const NOTHING_RACED = 'any race, because no trial of one has tested what it was planned for';

/** The reason for each id. */
export type Accepted = ReadonlyMap<string, string>;

export interface Saved extends Located {
  /** The id that it would have under the kind that it refines. No later finding gets that one. */
  readonly reservedId?: string | undefined;
}

export interface Searched {
  /** With the description. */
  readonly file: string;
  readonly seed: number;
  /** Whether the search leaves trials out on purpose. */
  readonly isPartial: boolean;
  /** Other machines have the rest of the trials. */
  readonly isShard?: true;
  readonly failOn?: RacesReport['failOn'];
  readonly explored: Explored;
  /** What is left of it, and why. Empty if it has ended. */
  readonly unfinished: readonly string[];
  /** Of `ignore` and `bestEffort`. */
  readonly unmatched: readonly { readonly pattern: string; readonly note: string }[];
  readonly wallMs: number;
}

/** Those under which it may be accepted, the most exact first. The route of a call names it too, without the operation. */
function idsOf({ finding: { id, exactId = id } }: Saved): readonly string[] {
  const ids = [...new Set([exactId, withoutOperations(exactId)]), id];
  return [...ids, ...ids.map((one) => masked(one))];
}

/** An id accepts one finding: that which it names most exactly, or else the first. */
function ownerOf(id: string, all: readonly Saved[]): Saved | undefined {
  const named = all.filter((one) => idsOf(one).includes(id));
  return named.toSorted((a, b) => idsOf(a).indexOf(id) - idsOf(b).indexOf(id))[0];
}

/** @param all the findings so far, including this one */
export function withAcceptance(saved: Saved, all: readonly Saved[], accepted: Accepted): RaceFinding {
  const own = idsOf(saved).filter((id) => ownerOf(id, all)?.finding.id === saved.finding.id);
  const [reason] = own.flatMap((id) => accepted.get(id) ?? []);
  return reason === undefined ? saved.finding : { ...saved.finding, accepted: reason };
}

/** As a report has them. */
export const findingsOf = (all: readonly Saved[], accepted: Accepted): readonly RaceFinding[] =>
  oneOfEachCode(all.map((one) => ({ ...one, finding: withAcceptance(one, all, accepted) })));

/** Adds each open finding under its most exact id. Two findings may share that, and the second then takes its numbered one. */
export function withAllAccepted(all: readonly Saved[], accepted: Accepted, reason: string): Accepted {
  const shown = findingsOf(all, accepted).filter((finding) => finding.accepted === undefined);
  const open = all.filter(({ finding }) => shown.some(({ id }) => id === finding.id));
  const ids = open.map((one) => idsOf(one).find((id) => ownerOf(id, all) === one) ?? one.finding.id);
  return new Map([...accepted, ...ids.map((id) => [masked(id), reason] as const)]);
}

function unmatchedNotes({ file, unmatched }: Searched, saved: readonly Saved[], accepted: Accepted): readonly string[] {
  const found = saved.flatMap(idsOf);
  const gone = [...accepted.keys()].filter((id) => !found.includes(id));
  const open = findingsOf(saved, accepted).filter((finding) => finding.accepted === undefined);
  const noteOf = (stored: string): string => {
    const entries = open
      .filter(({ id }) => mayNameFinding(stored, id))
      .map(({ id, exactId = id }) => `${JSON.stringify(exactId)}: ${JSON.stringify(accepted.get(stored))}`);
    const replacement = entries.length === 0 ? '' : `. If it meant one of these, replace it with: ${entries.join(', ')}`;
    return `${acceptedPathOf(file)} accepts ${stored}, which was not found${replacement}`;
  };
  return [...unmatched.map(({ note }) => note), ...gone.map(noteOf)];
}

/** What a finished search was meant to check, and had nothing to judge for. */
function unjudgedIn({ explored, isShard }: Searched): readonly string[] {
  const { tried, hasNoEffect, rules = [], caveats } = explored;
  if (tried.pairs === 0) return [NOTHING_WRITES];
  if (hasNoEffect === true) return [NOTHING_COMPARED];
  const uncompared = (explored.uncompared ?? []).map((what) => `whether '${what}' is repeated or lost; a caveat says why`);
  if (isShard === true) return uncompared;
  const unchecked = rules.filter(({ trials }) => trials === 0).map(({ name }) => `the rule '${name}', because no trial could check it`);
  const hasRaced = tried.interleavings > 0 || !caveats.some(({ id }) => id === untestedId('interleavings'));
  return [...(hasRaced ? [] : [NOTHING_RACED]), ...unchecked, ...uncompared];
}

export function reportOf(searched: Searched, saved: readonly Saved[], accepted: Accepted): RacesReport {
  const { file, seed, isPartial, failOn, unfinished, wallMs } = searched;
  const { notes, notTried, hasNoEffect: _noEffect, uncompared: _uncompared, ...explored } = searched.explored;
  const findings = findingsOf(saved, accepted);
  const hasErrors = findings.some((finding) => failsSearch(finding, failOn));

  const hasEnded = unfinished.length === 0;
  const missing = hasEnded ? unjudgedIn(searched) : unfinished;
  const withoutErrors = missing.length === 0 ? 'pass' : 'unknown';
  // A part of the search says nothing about the rest.
  const unmatched = hasEnded && !isPartial ? unmatchedNotes(searched, saved, accepted) : [];
  return {
    file,
    seed,
    verdict: hasErrors ? 'violation' : withoutErrors,
    ...(failOn !== undefined && { failOn }),
    findings,
    ...explored,
    // A summary shows only the first few.
    notTried: [...missing, ...notTried],
    notes: [...notes, ...unmatched],
    unmatched,
    acceptedFile: acceptedPathOf(file),
    wallMs,
    origin: currentOrigin(),
  };
}
