/**
 * What every run of a simulation is likely to have, learnt from one run without faults: its hosts, what they use, and how long the function
 * takes. Seeds aim their faults at that. Whatever appears only in other runs gets dormant faults (see `Dormancy`).
 */
import type { Micros, NodeId } from '../core/ports.js';
import { CANDIDATES_MAX, type Case, type Run, type ServerAnswers, type Workload } from '../core/run.js';
import type { Capability } from '../core/seams.js';
import { simulate } from '../sim/simulate.js';
import type { TraceEvent } from '../core/trace.js';
import type { Scenario } from '../core/scenario.js';
import { UsageError } from '../core/usage-error.js';
import type { Watching } from '../core/watching.js';
import { type AuditBaseline, type Learned, NO_BASELINE } from '../core/workload-audit.js';
import { LINGER_MS } from './calls/generator.js';
import { micros } from './sim.js';
import { failureOfUnawaited } from './unawaited-work.js';
import { type Pace, PaceMeter } from './pace.js';
import { HASH_VERSION } from '../core/trace.js';

export interface Discovery {
  /** Hosts whose program does not end by itself, so that faults may crash and restart them. */
  readonly hosts: readonly NodeId[];
  /** Hosts whose program ends by itself. */
  readonly clients: readonly NodeId[];
  /** Hosts that stand for outside services. */
  readonly outside: readonly NodeId[];
  /** Hosts with the option `previous`. */
  readonly upgraded: readonly NodeId[];
  /** Whether the function calls `sim.rollOut`. */
  readonly callsRollOut: boolean;
  /** When hosts with a previous version handled requests, from the start of the chaos phase. */
  readonly requestMicros: readonly Micros[];
  readonly goals: readonly string[];
  readonly offers: readonly Capability[];
  /** Whether hosts send single messages, and not only bytes over connections. */
  readonly sendsDatagrams: boolean;
  readonly micros: Micros;
  readonly pace: Pace;
  readonly baseline: AuditBaseline;
  readonly serverAnswers?: ServerAnswers | undefined;
  /** The first line of what has failed in that run. */
  readonly failure?: string | undefined;
}

export const TEST_HOST: NodeId = 'test';
const ALWAYS_OFFERED: readonly Capability[] = ['schedule', 'clock', 'simulation'];
/** Which events show that a simulation uses something that faults can act on. */
const SHOWN_BY: Readonly<Record<string, Capability>> = { send: 'network', disk: 'disk', database: 'database', service: 'service' };
const LATENCY_MICROS: Micros = 500;
const REQUESTS_MAX = 1_000;
const CHAOS_MICROS: Micros = 3_600_000_000;

/** Long enough for heartbeats and usual timeouts. */
const LATE_MICROS: Micros = 60_000_000;

/** The function of a workload leaves its work to the clients. */
export const lateTurnOf = ({ leadsPhases }: Pick<Scenario, 'leadsPhases'>): Pick<Case, 'lateMicros'> =>
  leadsPhases === true ? {} : { lateMicros: LATE_MICROS };

/** That of the user's options, if they fix one. */
export const firstLatencyOf = ({ network }: Pick<Scenario, 'network'>): Micros => network?.latencyMicrosMin ?? LATENCY_MICROS;

/** A case without faults, in which every message takes the same time. */
export const plainCase = ({ id, convergenceMicros }: Pick<Scenario, 'id' | 'convergenceMicros'>): Case => ({
  version: 1,
  hashVersion: HASH_VERSION,
  seed: 0,
  scenario: id,
  profile: 'none',
  strategy: { kind: 'fifo' },
  quantumMicros: 1,
  faults: [],
  network: {
    latencyMicrosMin: LATENCY_MICROS,
    latencyMicrosMax: LATENCY_MICROS,
    jitterMicros: 0,
    tailOneIn: 0,
    tailMicros: 0,
    bytesPerSecond: 0,
  },
  workload: { nodes: 0, clients: 1, operations: [], hosts: [], values: {} },
  knobs: {},
  chaosMicros: CHAOS_MICROS,
  limits: { events: 5_000_000, simMicros: convergenceMicros, queueLength: 200_000, candidates: CANDIDATES_MAX },
});

/** What a run before the seeds has found. */
export interface Found {
  readonly discovery: Discovery;
  /** Undefined if its verdict says nothing. */
  readonly run: Run | undefined;
  /** Present if it has left work behind: makes the run in which that continues. Resolves to undefined unless that fails. */
  readonly withUnawaited?: (watching: Watching | undefined) => Promise<Found | undefined>;
}

/** It has less time than some seeds, so its limit counts only if the test still waits then. */
export const hasFirstRunFailed = ({ verdict, pending }: Run): boolean =>
  verdict !== 'pass' && (verdict !== 'unknown' || pending.length > 0);

const failureOf = (run: Run): string | undefined =>
  hasFirstRunFailed(run) ? (run.violations[0]?.seen ?? run.reason)?.split('\n')[0] : undefined;

/**
 * Throws UsageError for a wrong use of `sim`, if a server such as `postgres()` cannot start with what it was given, or if an `import()` is refused.
 * @param driven for a workload: its operations, and the hosts that perform them. They are clients even if this run fails before they end.
 * @param repeating filled during the run with the hosts that start again after a normal end. They count as servers.
 */
export async function discover(
  simulation: Scenario,
  watching: Watching | undefined,
  repeating: ReadonlySet<NodeId>,
  driven: { readonly workload: Workload; readonly clientHosts: readonly NodeId[] } | undefined,
  randomLabel: Case['randomLabel'],
): Promise<Found> {
  const booted = new Set<NodeId>();
  const outside = new Set<NodeId>();
  const managed = new Set<NodeId>();
  const ended = new Set<NodeId>();
  const stopped = new Set<NodeId>();
  const versioned = new Set<NodeId>();
  const requestMicros: Micros[] = [];
  const goals = new Set<string>();
  const offers = new Set<Capability>(ALWAYS_OFFERED);
  const timeoutMicros = simulation.convergenceMicros;
  let sendsDatagrams = false;
  let callsRollOut = false;
  let chaosAt: Micros = 0;
  let endAt: Micros = 0;
  let hasEnded = false;
  let hasGoneOn = false;
  let areCallsOver = false;
  /** Faults cannot act at the steps of a workload's setup and final reads. */
  let countsSteps = driven === undefined;
  let learned: Learned = { baseline: NO_BASELINE };
  const recorder = ({ node, body, at }: TraceEvent): void => {
    if (hasEnded) return;
    if (at <= timeoutMicros && !areCallsOver) endAt = at;
    if (body.type === 'calls.last-timers') areCallsOver = true;
    if (body.type === 'calls.call' && 'moment' in body && body.moment !== null) areCallsOver = false;
    if (body.type === 'phase' && 'phase' in body && body.phase === 'chaos') chaosAt = at;
    if (body.type === 'phase' && 'phase' in body && driven !== undefined) countsSteps = body.phase === 'chaos';
    if (body.type === 'boot' && node !== TEST_HOST) ('outside' in body ? outside : booted).add(node);
    // A server may exit while its database is starting, and keep running after its restart.
    if (body.type === 'boot') ended.delete(node);
    if (body.type === 'boot' && 'managed' in body) managed.add(node);
    if (body.type === 'handle' && outside.has(node) && !managed.has(node)) offers.add('service');
    if (body.type === 'send' && 'port' in body) offers.add('connections');
    if (body.type === 'handle' && 'pid' in body && 'transaction' in body) offers.add('postgres');
    if (body.type === 'boot' && 'version' in body) versioned.add(node);
    if (body.type === 'handle' && versioned.has(node) && requestMicros.length < REQUESTS_MAX) requestMicros.push(at - chaosAt);
    if (body.type === 'rollout.call') callsRollOut = true;
    if (body.type === 'stop') stopped.add(node);
    if (body.type === 'exit' && node !== TEST_HOST && !stopped.has(node) && !repeating.has(node)) ended.add(node);
    if (body.type === 'goal' && 'goal' in body) goals.add(body.goal as string);
    if (body.type === 'send' && !('port' in body)) sendsDatagrams = true;
    const shown = SHOWN_BY[body.type];
    if (shown !== undefined) offers.add(shown);
  };
  const meter = new PaceMeter(firstLatencyOf(simulation));
  // A run has its timeout once more after the chaos phase. A host that ends in that time is a client too.
  const plain = {
    ...plainCase({ id: simulation.id, convergenceMicros: 2 * timeoutMicros }),
    ...lateTurnOf(simulation),
    ...(randomLabel !== undefined && { randomLabel }),
    ...(driven && { workload: driven.workload }),
  };
  const run = { ...plain, network: { ...plain.network, ...simulation.network } };
  const {
    badInput,
    serverAnswers,
    run: result,
  } = await simulate(run, {
    scenario: simulation,
    faults: [],
    recorder,
    onStep(step) {
      if (step.operation.verb === 'command') offers.add('redis');
      if (step.operation.verb === 'operation') offers.add('aws');
      if (!hasEnded && countsSteps && step.atMicros <= timeoutMicros) meter.see(step);
    },
    learning: { ended: () => void (hasEnded = true), goesOn: () => void (hasGoneOn = true), learned: (found) => void (learned = found) },
    ...watching,
  });
  if (badInput !== undefined) throw new UsageError(`simulation '${simulation.summary}': ${badInput}`);
  const { baseline, unawaited } = learned;
  const { calls } = result.case;
  for (const client of driven?.clientHosts ?? []) ended.add(client);
  const hosts = [...booted].filter((node) => !ended.has(node));
  if (hosts.length > 0) offers.add('process').add('resource');
  const discovery: Discovery = {
    hosts,
    clients: [...ended],
    outside: [...outside],
    upgraded: Object.entries(result.versions ?? {}).flatMap(([node, [first]]) => (first === 'current' ? [node] : [])),
    callsRollOut,
    requestMicros,
    goals: [...goals].sort(),
    offers: [...offers],
    sendsDatagrams,
    // Faults would be wasted on the quiet time after generated calls.
    micros: Math.max(0, endAt - chaosAt - (calls === undefined ? 0 : micros(LINGER_MS))),
    pace: meter.paceOf(hosts),
    baseline,
    serverAnswers: serverAnswers?.(),
    failure: hasGoneOn ? undefined : failureOf(result),
  };
  const found = { discovery, run: hasGoneOn ? undefined : result };
  if (unawaited === undefined) return found;
  const left = { run: { ...run, ...(calls && { calls }) }, test: TEST_HOST, baseline: { ...baseline, continues: unawaited } };
  return {
    ...found,
    async withUnawaited(again) {
      const failed = await failureOfUnawaited(simulation, left, again);
      return failed && { discovery: { ...discovery, baseline: left.baseline, failure: failureOf(failed) }, run: failed };
    },
  };
}
