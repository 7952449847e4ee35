/** The result of `kelpie-dst races`, as plain data. */
import type { Caveat } from '../../../src/core/run.js';
import type { Origin } from '../../../reports/origin.js';

/** A statement, command, call or change of a file. */
export interface RaceStep {
  /** Empty for what the simulator does. */
  readonly request: string;
  readonly text: string;
  /** `file:line` in the user's code. */
  readonly source?: string;
  /** This and the further fields are the parts of `text`. */
  readonly kind?: 'statement' | 'lock-wait' | 'call' | 'file' | 'arrival' | 'response' | 'event';
  /** `request` without the number that tells its copies apart. */
  readonly name?: string;
  /** The statement, command, request or path. */
  readonly subject?: string | undefined;
  /** On a file, such as `read` or `rename`. */
  readonly operation?: string | undefined;
  /** What a call of AWS, GraphQL or JSON-RPC does, such as `SendMessage`. */
  readonly method?: string | undefined;
  /** The host of a call, with any port. */
  readonly peer?: string | undefined;
  readonly result?: string | undefined;
  /** The result without its rows, such as `UPDATE 1`. */
  readonly summary?: string | undefined;
  readonly isError?: true;
  /** The server has discarded the transaction here, although the request did not ask for that. */
  readonly isRolledBack?: true;
  /** With `isRolledBack`: the status with which the request has responded afterwards. */
  readonly status?: number | undefined;
}

export interface RaceFinding {
  /** Its kind and its first request, such as `lost-update/withdraw`. */
  readonly id: string;
  /** The id with the wrong data, such as `lost-update/withdraw@accounts.balance`. Accepting it covers no later finding about other data. */
  readonly exactId?: string;
  readonly level: 'error' | 'warning';
  readonly kind: string;
  /** The first is the one whose code has the gap. */
  readonly requests: readonly string[];
  /** What was done, and what is wrong. Further lines may name the cause. */
  readonly how: string;
  readonly steps: readonly RaceStep[];
  /** The serial outcomes and the wrong one, each with what sets it apart. */
  readonly outcomes: readonly {
    readonly label: string;
    readonly isWrong: boolean;
    readonly statuses: readonly string[];
    readonly facts: readonly string[];
  }[];
  /** Empty if the evidence fits none. */
  readonly remedy: string;
  /** The entries of `bestEffort` with which this trial would pass. */
  readonly bestEffort?: readonly string[];
  /** The same for `looseResponses`. If it has both, it needs both. */
  readonly looseResponses?: readonly string[];
  /** The same for `rejections`. */
  readonly rejections?: readonly unknown[];
  /** Trials with this cause, and their further requests. */
  readonly count: number;
  readonly alsoWith: readonly string[];
  /** The ids of the same finding in other routes that run the same lines. Each of them accepts it too. */
  readonly sameAs?: readonly string[];
  /** The case file, and the command that replays it. */
  readonly saved?: string;
  readonly reproduce?: string;
  /** The user's reason, if the finding is accepted. */
  readonly accepted?: string;
}

/** The numbers of trials and runs of a search. */
export interface Tried {
  readonly requests: number;
  readonly pairs: number;
  readonly interleavings: number;
  /** Among the interleavings. */
  readonly onTwoInstances: number;
  /** Requests that were raced at the edge of a limit. */
  readonly limits: number;
  readonly crashPoints: number;
  readonly lostResponses: number;
  readonly triples: number;
  /** The trials of each kind that `skip` can leave out. 0 if it did not apply, and absent if it was skipped or not reached. */
  readonly kinds: Readonly<Record<string, number>>;
  /** Including the serial ones. */
  readonly runs: number;
  /** Those of them in a service that was running already. */
  readonly warmRuns: number;
}

/** A request, the job that a request starts, or a periodic job. */
export interface Participant {
  readonly name: string;
  readonly trials: Readonly<Record<string, number>>;
}

/** How often a search has checked a rule of the description. */
export interface RuleChecks {
  readonly name: string;
  readonly checks: number;
  /** The trials that have checked it up to their end, or until it broke. */
  readonly trials: number;
  /** The other trials, and the reason of the first. */
  readonly unchecked: number;
  readonly why?: string;
}

/** The result of a search, as `kelpie-dst races --json` prints it. */
export interface RacesReport {
  readonly file: string;
  readonly seed: number;
  /** `unknown`: no error so far, but it was stopped, or it had nothing to judge. `notTried` begins with the reason. */
  readonly verdict: 'pass' | 'violation' | 'unknown';
  /** Present if warnings fail the command too. */
  readonly failOn?: 'warning';
  readonly findings: readonly RaceFinding[];
  readonly tried: Tried;
  /** How many requests fail alone, or were not reached by the search. Absent if there are none. */
  readonly requestsLeftOut?: number;
  /** Present if the description has rules. */
  readonly rules?: readonly RuleChecks[];
  /** The trials of each request and job, by what was done to it, such as `killed`. */
  readonly participants?: readonly Participant[];
  readonly notTried: readonly string[];
  /** Parts of the state that are ignored, or differ even between equal serial runs. */
  readonly notCompared: readonly string[];
  /** Differences that did not count, each with its evidence and the trials that passed with it. Without a number, it is skipped in all. */
  readonly excuses: readonly { readonly what: string; readonly why: string; readonly trials?: number }[];
  readonly notes: readonly string[];
  /** Those of the notes that name an `ignore` pattern or an accepted id that matched nothing. Empty after `--only` or a stop. */
  readonly unmatched: readonly string[];
  readonly caveats: readonly Caveat[];
  /** Where findings can be accepted. */
  readonly acceptedFile: string;
  readonly wallMs: number;
  /** The versions and the platform that made the report. */
  readonly origin?: Origin;
}

/** Whether the finding makes the command exit with 1. */
export const failsSearch = ({ level, accepted }: RaceFinding, failOn: RacesReport['failOn']): boolean =>
  accepted === undefined && (level === 'error' || failOn === 'warning');

/** What a case file keeps of its finding, for the page that `replay` writes. */
export interface FindingWords extends Pick<RaceFinding, 'level' | 'how' | 'remedy'> {
  readonly title: string;
}
