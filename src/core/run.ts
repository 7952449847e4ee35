/** A run takes a `Case` and returns a `Run`. Both are plain data that can be stored, sent, shrunk and judged again. */
import type { CallPlan } from './call-plan.js';
import type { EffectLimits } from './effect-limits.js';
import type { Micros, NodeId, TraceValue } from './ports.js';
import type { StepAddress } from './steps.js';
import type { Rollout } from './rollout.js';

/** A safe integer from 0, or 40 lower-case hex digits (a git commit). */
export type Seed = number | string;

/**
 * Which faults a seed draws.
 * @example
 * const cases = PROFILES.map((profile) => draw(1, scenario, { profile }));
 */
export const PROFILES = ['none', 'calm', 'swarm', 'all', 'beyond-budget'] as const;
export type Profile = (typeof PROFILES)[number];

/** Which event runs first when several are ready at the same time. */
export type Strategy =
  | { readonly kind: 'fifo' }
  | { readonly kind: 'random' }
  /** Probabilistic concurrency testing (Burckhardt et al., ASPLOS 2010) with `depth - 1` priority change points. */
  | { readonly kind: 'pct'; readonly depth: number; readonly horizon: number }
  /** Partial order sampling (Yuan et al., CAV 2018). */
  | { readonly kind: 'pos' }
  /** Follows recorded decisions. After the last one, the first ready event runs. */
  | { readonly kind: 'replay'; readonly decisions: readonly number[] };

/** Times of a fault, counted from the start of the chaos phase. */
export interface Episode {
  readonly startMicros: Micros;
  readonly durationMicros: Micros;
}

/** One drawn fault. `label` names its random stream, so removing another fault from the case does not change this one. */
export interface FaultDraw {
  readonly id: string;
  readonly label: string;
  readonly params: Episode & { readonly [name: string]: TraceValue };
  readonly dormant?: Dormancy;
  /** The episode begins directly before this step, and `startMicros` is ignored. */
  readonly before?: StepAddress;
  /**
   * The episode begins at the step at which the servers' writes, sends and statements have passed this weight, and hits the server of that step.
   * A first occurrence weighs 1024, and repeated ones less. The case of the run gets `before` instead.
   */
  readonly stepWeight?: number;
  /** The episode ends early when another one with this mark begins. */
  readonly untilNext?: true;
  /** The fault gives only one verdict at its injection point. */
  readonly once?: true;
}

/**
 * What a program can start to use in the middle of a run.
 * @example
 * const unused = USES.filter((use) => run.case.faults.every(({ dormant }) => !dormant?.uses.includes(use)));
 */
export const USES = ['network', 'datagrams', 'disk', 'database', 'service', 'connections', 'postgres', 'redis', 'aws'] as const;
export type Use = (typeof USES)[number];

/**
 * In the parameters of a dormant fault, stands for the host that wakes it. No host can have this name.
 * @example
 * const waitsForHost = run.case.faults.some(({ params }) => JSON.stringify(params).includes(OTHER_HOST));
 */
export const OTHER_HOST: NodeId = '(another host)';

/**
 * What a fault waits for, because only some runs have it, such as a disk that only a `catch` block writes to. Until then the run is exactly
 * the same as without the fault.
 */
export interface Dormancy {
  /** The run must have used all of these. */
  readonly uses: readonly Use[];
  /** Whether the fault can stop a process. */
  readonly stops: boolean;
  /** The user named it by its id, so it is reported even if it never wakes. */
  readonly named?: boolean;
  /**
   * A fault of services that the user named by its id. In a run without an outside service, it acts on every host that handles requests.
   */
  readonly unmarked?: boolean;
  /** Selects the host that replaces `OTHER_HOST`: the `nth`, from 1, of those outside the budget that the fault can act on. */
  readonly host?: {
    readonly nth: number;
    /** Hosts that end by themselves. They get only faults of their own disk, database and services. */
    readonly clients: readonly NodeId[];
  };
}

/** The limits of a run. A run that reaches one ends as `hang`, or `unknown` for `simMicros`. */
export interface Limits {
  readonly events: number;
  readonly simMicros: Micros;
  readonly queueLength: number;
  /** The strategy chooses among this many ready events of one kind and process, and the others wait their turn. It ends no run. All when absent. */
  readonly candidates?: number;
}

/** `Limits.candidates` of new cases. Each step takes time in proportion to it. */
export const CANDIDATES_MAX = 32;

/** The input of one run, as plain JSON. */
export interface Case {
  readonly version: 1;
  /** How its trace is hashed. */
  readonly hashVersion?: 2;
  readonly seed: Seed;
  readonly scenario: string;
  readonly profile: Profile;
  /** Id of a known bug that is built into the program under test. */
  readonly bug?: string;
  readonly strategy: Strategy;
  /** Times are rounded up to multiples of this, so that the strategy has more simultaneous events to order. */
  readonly quantumMicros: Micros;
  /** The time that a process spends on each read of a clock. When absent, no time passes within a callback. */
  readonly clockReadMicros?: Micros;
  /** A pause of known length waits for a callback that reads a clock twice, and begins between the reads. */
  readonly pausesInCallbacks?: true;
  /** Disks and Node's thread pool are as fast as on an idle real machine, so that many calls share a millisecond, and their files a time. */
  readonly fastMachines?: true;
  /** The time since midnight in UTC at which the function of a simulation begins. When absent, the run begins at midnight. */
  readonly timeOfDayMicros?: Micros;
  /** For how long the timers and I/O that the function of a simulation has left pending go on. When absent, they are dropped. */
  readonly lateMicros?: Micros;
  /** Gives `Math.random` and `crypto` other values than the same seed has in another test, with which this one shares modules. */
  readonly randomLabel?: string;
  readonly faults: readonly FaultDraw[];
  /** Labels of those of its faults that are switched off. They begin and heal, so the schedule stays, but they do nothing. */
  readonly disabled?: readonly string[];
  /** The effects that the faults may have on each host. All when absent. */
  readonly effectLimits?: EffectLimits;
  readonly network: NetworkShape;
  /** The sizes and operations that the scenario drew. */
  readonly workload: Workload;
  /** Generated calls, by the host that makes them. For a host that is absent, the run generates them from the seed. */
  readonly calls?: Readonly<Record<string, CallPlan>>;
  /** How hosts get from their previous version to the current one. When absent, they run only the current one. */
  readonly rollout?: Rollout;
  /** Drawn values of the limits and timeouts of the program under test. */
  readonly knobs: Readonly<Record<string, number>>;
  /** Buggify points that may return true during the chaos phase, each with a chance of one in so many. None when absent. */
  readonly choices?: Readonly<Record<string, number>>;
  readonly chaosMicros: Micros;
  /**
   * How often the run goes through chaos, healing and verification; once when absent. Each chaos phase lasts `chaosMicros`, and the times of
   * operations, faults and the rollout count them as if they followed each other without a break.
   */
  readonly rounds?: number;
  /** The final reads begin no sooner than this after healing, so that the deadlines of checks can expire. */
  readonly quietMicros?: Micros;
  readonly limits: Limits;
  /** TLC follows the run, as with `--tlc`. The events are the same without it. */
  readonly tlc?: true;
  /** Identities of failures that do not end the run, because a team has accepted them. */
  readonly past?: readonly string[];
}

/** The healthy network. Latencies are one-way. */
export interface NetworkShape {
  readonly latencyMicrosMin: Micros;
  readonly latencyMicrosMax: Micros;
  /** Random addition to the permanent base latency of a pair of nodes. */
  readonly jitterMicros: Micros;
  /** One message in `tailOneIn` takes `tailMicros` longer; 0 means none. */
  readonly tailOneIn: number;
  readonly tailMicros: Micros;
  /** Bandwidth of each ordered pair of nodes; 0 means no limit. */
  readonly bytesPerSecond: number;
  /** The latency within one machine; 20 µs when absent. */
  readonly loopbackMicros?: Micros;
  /** Number of peers with which a node may have connections at once. Messages to further peers are lost. No limit when absent or 0. */
  readonly connectionsMax?: number;
  /** Messages lost per 1,000; 0 by default. Connections retransmit theirs. */
  readonly lossPerMille?: number;
  /** A TCP connection fails when it could send nothing for this long. The limits of Linux when absent. */
  readonly tcpTimeoutMicros?: Micros;
}

/** One operation of a workload. `client` performs it not earlier than `atMicros` of the chaos phase. */
export interface Operation {
  readonly client: number;
  readonly atMicros: Micros;
  readonly kind: string;
  readonly [name: string]: TraceValue;
}

export interface Workload {
  readonly nodes: number;
  readonly clients: number;
  readonly operations: readonly Operation[];
  readonly [name: string]: TraceValue | readonly Operation[];
}

/**
 * The results that a run can have.
 * @example
 * const counts = Object.fromEntries(VERDICTS.map((verdict) => [verdict, 0]));
 */
export const VERDICTS = ['pass', 'violation', 'liveness', 'crash', 'hang', 'nondeterminism', 'spec-divergence', 'unknown'] as const;
export type Verdict = (typeof VERDICTS)[number];

/** A violated invariant, described so that it can be understood without the code. */
export interface Violation {
  readonly invariant: string;
  /** The invariant in words. */
  readonly statement: string;
  readonly expected: string;
  readonly seen: string;
  /** Of a step that TLC rejects: what is wrong with it, in the words of the spec's comments. */
  readonly sentence?: string;
  /** Present if `seen` begins with that sentence: the rest of it. */
  readonly seenAfterSentence?: string;
  /** Replaces `seen` in signatures and ids of failure groups, which users store. So `seen` can be reworded. */
  readonly seenInIds?: string;
  /** Replaces `seen` in the title of a group, if its end matters most. */
  readonly seenInTitle?: string;
  readonly atMicros: Micros;
  readonly nodes: readonly NodeId[];
  /** Index of the trace event that showed the violation. */
  readonly event: number;
  /** Indices of the events that contradict it: the other half of the violation, such as the claim of another owner. */
  readonly witnesses?: readonly number[];
  /** `Module!Operator` if a spec states the same invariant. */
  readonly spec?: string;
  /** The operations that contradict each other, if the invariant is about the order of operations. */
  readonly history?: HistoryEvidence;
  /** Of a workload: the first of the values that are lost, repeated or unexpected. */
  readonly wrongValues?: readonly WrongValue[];
  /** What is wrong, if the check can find several things, such as `lost` or `duplicated`. */
  readonly finding?: string;
  /** Of a check that the user's code states. */
  readonly place?: FailurePlace;
  /** The check has waited in vain. */
  readonly isTimeout?: true;
  /** The assertion of a library that has failed inside the check. */
  readonly assertion?: FailedAssertion;
  /** Of a failure in a scenario that plays scripted steps. */
  readonly step?: DrillStep;
}

/** The scripted step in which a run has failed. */
export interface DrillStep {
  /** The id of the scenario. */
  readonly drill: string;
  readonly name: string;
  /** Where an expectation has failed, as `file:line` from the root of this package, the innermost first. */
  readonly lines?: readonly string[];
  /** Commands replace it with `lines`. */
  readonly stack?: string;
  /** A regular expression for the files of `stack` that belong in `lines`. Commands remove it. */
  readonly filePattern?: string;
}

/** What `node:assert`, Chai or the `expect` of a test runner has thrown. */
export interface FailedAssertion {
  /** One line. */
  readonly summary: string;
  /** The rest of its message, and the diff of its values. */
  readonly details: readonly string[];
}

/** Where the user's code has failed. It is no part of the trace. */
export interface FailurePlace {
  /** A digest of the failing code and of the calls that led to it. It stays when lines move. */
  readonly id: string;
  /** The same as `file:line`, the innermost first. */
  readonly lines: readonly string[];
  /** None of that code has written the message, so it may pass on those of several checks. */
  readonly isVague?: true;
  /** The constant parts of the message. Other words in it tell the failures of one place apart. */
  readonly wording?: string;
}

/** A value of a workload that a node lacks, has twice, or should not have. */
export interface WrongValue {
  readonly value: number;
  readonly kind: 'lost' | 'duplicated' | 'unexpected';
  /** The node whose read shows that. Absent if no single one does, as when no node of a queue delivers it. */
  readonly node?: string;
  /** The nodes whose final reads have a lost value. */
  readonly holders: readonly string[];
  /** The operations that wrote it and the reads that show it, by the `begin` that they have in the history. */
  readonly operations: readonly number[];
}

/** Operations that have no valid order, for a drawing. */
export interface HistoryEvidence {
  /** The object that they are about; empty when there is only one. */
  readonly part: string;
  readonly operations: readonly {
    readonly client: string;
    /** The client's request and its result. */
    readonly text: string;
    /** Positions on one time line; `end` is absent without a response. */
    readonly begin: number;
    readonly end?: number;
    /** Its place, from 1, in the longest valid order, or in the cycle. */
    readonly place?: number;
  }[];
  /** Position in `operations` of the one that fits nowhere in the order; absent for a cycle, in which each must come before the next. */
  readonly stuck?: number;
  /** Present if the guarantee needs no order. `stuck` is then the operation that shows the violation. */
  readonly isWeak?: true;
  /** Why it does not fit, one sentence each. */
  readonly reasons: readonly string[];
}

/** What one fault did in a run. */
export interface FaultReport {
  readonly id: string;
  readonly drawn: number;
  readonly fired: number;
  /** Labels of the episodes that never fired, although another one did. Absent if there are none. */
  readonly idleEpisodes?: readonly string[];
}

/**
 * What the conformance check of a spec found in one run. An instance is one execution of its protocol, such as an actor, a log or a
 * migration.
 */
export interface SpecReport {
  /** The actions of the spec that the run was seen to take. */
  readonly steps: number;
  /** Observations that only checked the state. Absent if there are none. */
  readonly conditions?: number;
  /** Present if TLC has followed the run. */
  readonly tlc?: FollowedByTlc;
  /** Present if the embedded evaluator has followed it, as it does when the spec's state graph is not enough. */
  readonly evaluated?: FollowedByTlc;
  /** Number of distinct states of the spec in all executions that are consistent with the run. */
  readonly states: number;
  /** Instances whose events the spec does not allow. */
  readonly divergences: number;
  /** Instances of the protocol in the run. */
  readonly instances: number;
  /** Instances that were not checked completely, by reason. */
  readonly left: Readonly<Record<string, number>>;
}

/** What TLC or the embedded evaluator says about the steps of one spec in one run. */
export interface FollowedByTlc {
  readonly result: 'accepted' | 'rejected' | 'undecided';
  /** The steps that name an action. */
  readonly actions: number;
  /** Instances that it has followed only up to a point, such as declared damage, by reason. */
  readonly left?: Readonly<Record<string, number>>;
  /** The steps are those of a small model, without real values. */
  readonly isPath?: true;
  /** Why they are not accepted. */
  readonly reason?: string;
}

/** Something that correct programs do too, or in which a run differed from the real system, and that may hide a bug. */
export interface Caveat {
  /** Stable, as `postgres/serialized-transactions`. */
  readonly id: string;
  /** What was different, and which bugs the run therefore cannot find. The same for every run. */
  readonly text: string;
}

/** Something that a simulation has asked for, such as faults, an upgrade or a check. One run may well lack it, but not all of them. */
export interface Asked {
  readonly id: string;
  /** What to say if it happens in no run. Absent if it has happened in this one. */
  readonly missing?: string | undefined;
  /** Without it, the runs test nothing that the user meant. A test then fails, and a storm of 20 runs or more is undecided. */
  readonly isRequired?: true | undefined;
  /** It is a check that needs something to judge. A test or storm is undecided if 20 runs or more have the check, and none gives it that. */
  readonly isCheck?: true | undefined;
}

/** What real servers have answered in some runs, encrypted. With these, the same runs need no server. */
export type ServerAnswers = Readonly<Record<string, string>>;

export interface UncaughtError {
  readonly host: NodeId;
  readonly line: string;
}

/** Three-valued verdict of one invariant. */
export type Judgement = 'holds' | 'violated' | 'unknown';

/** The output of one run: plain JSON. */
export interface Run {
  readonly seed: Seed;
  readonly scenario: string;
  /** Without dormant faults that never woke. A fault that chose steps is replaced by the faults that it placed. With the calls that the run has generated. */
  readonly case: Case;
  readonly verdict: Verdict;
  /** False for the profile `beyond-budget`, which does not check liveness. */
  readonly withinBudget: boolean;
  /** One sentence that explains a verdict without a violation (crash, hang, limits). */
  readonly reason?: string;
  /** Of a run that did not converge, or that the watchdog stopped: `reason` without what is pending, and without the number of the event. */
  readonly briefReason?: string;
  /** Of a failed simulation: the hosts that it has started and its case does not list, such as clients that end. */
  readonly otherHosts?: readonly NodeId[];
  /** The name and any code of the uncaught error that has ended the run, such as `Error ENOENT`. */
  readonly thrown?: string;
  /** The host that has died of an uncaught error, and the first line of that error. */
  readonly uncaught?: UncaughtError;
  /** Present if nothing has thrown that error: a promise was rejected with it, and had no handler. */
  readonly isUnhandledRejection?: true;
  /** Present if that error is a failed assertion. */
  readonly assertion?: FailedAssertion & { readonly host: string };
  readonly violations: readonly Violation[];
  /** What had not converged at the end, in one sentence each. */
  readonly pending: readonly string[];
  /** Of a run that did not finish in time: the TCP clients that still waited for a response, in one sentence each. */
  readonly waiting?: readonly string[];
  readonly judgements: Readonly<Record<string, Judgement>>;
  /** Ids of the invariants that had nothing to check, whatever their judgement is. Absent if there are none. */
  readonly unexercised?: readonly string[];
  /** How often each check that a `simulation()` states has held, by its name; all assertions are `assert`. Absent if there are none. */
  readonly statedChecks?: Readonly<Record<string, number>>;
  /** Ids of the invariants that got no event, except those with `allowsNoEvents`. Absent if there are none. */
  readonly idleInvariants?: readonly string[];
  /** The types of events that invariants could read. Absent unless one has several `eventTypes` and no `allowsNoEvents`. */
  readonly eventTypes?: readonly string[];
  readonly simMicros: Micros;
  readonly events: number;
  readonly traceEvents: number;
  readonly traceHash: string;
  /** Identifies what the programs printed; absent if they printed nothing. Comparable on one machine only, since output may contain paths. */
  readonly outputHash?: string;
  readonly counts: Readonly<Record<string, number>>;
  readonly faults: readonly FaultReport[];
  readonly sometimes: Readonly<Record<string, number>>;
  readonly spec: Readonly<Record<string, SpecReport>>;
  /** For each host with several versions, those that it has run, in order. Absent if there is no such host. */
  readonly versions?: Readonly<Record<NodeId, readonly string[]>>;
  /** Sorted by id; absent if there are none. */
  readonly caveats?: readonly Caveat[];
  /** Absent if the simulation has asked for nothing. */
  readonly asked?: readonly Asked[];
  /** A digest of each file of the project that programs have read, by its path in the project. Present if recorded, and if there are any. */
  readonly files?: Readonly<Record<string, string>>;
  /** What `mysql()` and `mongodb()` have answered, for a case file. Present if a run with such a host is recorded and fails. */
  readonly serverAnswers?: ServerAnswers;
  /** The decision at each step where several events were ready. Present if recorded. */
  readonly decisions?: readonly number[];
}

/**
 * The exit codes of the commands.
 * @example
 * process.exitCode = run.verdict === 'pass' ? EXIT.clean : EXIT.bug;
 */
export const EXIT = { clean: 0, bug: 1, usage: 2, undecided: 3, interrupted: 130 } as const;
