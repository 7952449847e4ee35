/** What a search and the kinds of trial hand each other. A kind plans a `PlannedTrial`, and the search plays it and gets a `TrialResult`. */
import type { Random } from '../../core/ports.js';
import type { FaultDraw } from '../../core/run.js';
import { cutSql } from '../../wire/cut-sql.js';
import type { Excuse } from '../facts.js';
import type { Habits } from '../habits.js';
import type { Comparer } from '../judge/comparer.js';
import type { Rules } from '../judge/rules.js';
import type { Baseline, Observation, Outcome, Survey } from '../observation.js';
import type { Profile } from '../profile.js';
import type { MessageName, Trial } from '../trial.js';

export interface PlannedTrial<T extends Trial = Trial> {
  readonly trial: T;
  readonly faults?: readonly FaultDraw[];
  /** Added to the seed. */
  readonly nth?: number;
  /** It must be played in a newly started service. */
  readonly isCold?: boolean;
  /** What it assumes although the description does not state it, and how to declare that. Its finding is then only a warning. */
  readonly assumption?: string;
  /** Those of `trial.sent`. A finding is attributed to the first. */
  readonly profiles: readonly Profile[];
}

export type Level = 'error' | 'warning';

export interface Problem {
  readonly level: Level;
  /** Tells it from the other problems of its kind of trial. Saved cases depend on it, so it never changes. */
  readonly id: string;
  /** Completes a sentence about the requests. */
  readonly says: string;
  /** What the report calls the wrong outcome, such as `at the same time`. */
  readonly label: string;
  /** Whether the responses are wrong, and not the state. */
  readonly showsBodies?: true;
  /** Whether it is about one participant, although the trial is a race. */
  readonly isOfOne?: true;
  /** Whether another warning about the same requests would say more. */
  readonly isVague?: true;
  /** Whether `bestEffort` is the answer to this warning, if the team accepts it. */
  readonly isDeclarable?: true;
}

export interface Objection {
  readonly problem: Problem;
  /** The outcome that is wrong: that of the trial, or of its retry. */
  readonly outcome: Outcome;
  /** What it was compared with. */
  readonly expected: readonly Baseline[];
  /** If requests got a conflict that no serial order gets: the serial runs without them. */
  readonly withoutRejected?: readonly Baseline[];
  /** The sources that are wrong, if the others do not matter. */
  readonly sources?: readonly string[];
  /** What the report shows in place of a comparison, such as the rows that break a rule. */
  readonly lines?: readonly string[];
  /** Its finding is an error, although its problem is a warning. It is grouped as a warning, so wrong data explains a wrong body and never the reverse. */
  readonly isRaised?: true;
  /** As in `PlannedTrial`, where only the outcome shows it. */
  readonly assumption?: string;
}

export interface Assessment {
  /** Undefined if the outcome is acceptable. */
  readonly objection?: Objection | undefined;
  /** The differences that did not count. */
  readonly excuses: readonly Excuse[];
}

/** A trial that was played and assessed. */
export interface TrialResult<T extends Trial = Trial> extends Assessment {
  readonly planned: PlannedTrial<T>;
  readonly observation: Observation | undefined;
  /** Whether it was played in a newly started service. */
  readonly isCold: boolean;
  /** If the run did not come to its end. */
  readonly failure: { readonly isCrash: boolean; readonly reason: string; readonly crash?: Crash | undefined } | undefined;
}

/** The level if the description states all that the trial assumes. */
export const statedLevelOf = ({ objection, failure }: TrialResult): Level | undefined =>
  failure === undefined ? objection?.problem.level : (failure.crash?.level ?? 'error');

export const assumptionOf = ({ planned, objection }: TrialResult): string | undefined => planned.assumption ?? objection?.assumption;

/** Undefined if nothing is wrong. */
export function levelOf(result: TrialResult): Level | undefined {
  const level = statedLevelOf(result);
  return level === 'error' && assumptionOf(result) !== undefined ? 'warning' : level;
}

export interface Advice {
  /** Sentences that name the cause, where the kind does not. */
  readonly reason?: string;
  /** Empty if the evidence fits none. */
  readonly remedy: string;
}

export interface Diagnosis extends Advice {
  /** Such as `lost update`. It is part of the finding's id. */
  readonly kind: string;
  /** Suspicions are grouped as if they had this kind. */
  readonly group?: string;
  /** The more general kind of which it is a case. It counts where the ids of that kind are numbered. */
  readonly refines?: string;
  /** The request whose code has the gap. */
  readonly culprit: Profile;
  /** Another request whose gap would explain it as well. */
  readonly alternative?: Profile | undefined;
  /** The outside route, webhook or job that it is about. Findings with different subjects are different bugs. */
  readonly subject?: string | undefined;
  /** The declared rule that is broken. It stands in the id in place of the request. */
  readonly rule?: string | undefined;
  /** Only a finding of the same kind explains it: one of its route, one with its subject, or any. Otherwise those about the same data do too. */
  readonly scope?: 'route' | 'dependency' | 'service' | undefined;
}

export type Crash = Omit<Diagnosis, 'culprit'> & { readonly level: Level };

/** What a round may use to plan. */
export interface Planning {
  readonly profiles: readonly Profile[];
  readonly habits: Habits;
  readonly rules: Rules;
  readonly survey: Survey;
  readonly instances: 1 | 2;
  /** What earlier rounds have noted with `FollowUp.lead`, in the order of their plans. */
  readonly leads: readonly PlannedTrial[];
  readonly triples: number;
  readonly random: Random;
  /** Plays a trial without assessing it. */
  observe(trial: Trial): Promise<Observation | undefined>;
  /** Adds to a count of the summary. */
  count(name: string, added: number): void;
  /** @param names take the place of `%s`, together with those of the requests on other data */
  notTried(what: string, names?: readonly string[]): void;
}

/** What a follow-up may use. */
export interface FollowUp {
  readonly comparer: Comparer;
  hasSecondInstance(): Promise<boolean>;
  /** Plays a variant of the same trial. */
  observe(planned: PlannedTrial): Promise<Observation | undefined>;
  /** Plays and assesses a variant of the same trial. */
  assess<T extends Trial>(planned: PlannedTrial<T>): Promise<TrialResult<T>>;
  /** Makes a further trial, which is counted and followed up. */
  run(planned: PlannedTrial): Promise<readonly TrialResult[]>;
  /** Notes a trial for later rounds. */
  lead(planned: PlannedTrial): void;
}

const MESSAGE_LENGTH_MAX = 73;

export const quoted = (text: string): string => `\`${cutSql(text, MESSAGE_LENGTH_MAX)}\``;

/** A message of the first request, for a sentence. */
export function shownMessage({ profiles }: PlannedTrial, { signature }: MessageName): string {
  return quoted(profiles[0]?.result.messages.find((one) => one.signature === signature)?.text ?? signature);
}
