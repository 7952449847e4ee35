/** The ways in which the work of a host can be left undone at the end of a run. Each rule reads the ledger. */
import type { RestartPolicy } from '../../core/hosts.js';
import type { Caveat } from '../../core/run.js';
import type { AuditBaseline, HostProgress, Unawaited } from '../../core/workload-audit.js';
import { FAILED_STARTS_MAX, failedStartsText } from '../hosts/crashes.js';
import { isEndWatched } from '../hosts/hosts.js';
import type { Machine } from '../hosts/machine.js';
import { type Account, isFromLastStep, type OpenRequest } from './ledger.js';

/** Fewer requests can all fail through the latencies or the inputs of one seed. */
const FAILURES_MIN = 3;
/** A host that is further along and has no assertion left is only winding down, like a loop that the test has told to end. */
const MOSTLY_DONE = 2 / 3;

export interface Gap extends Caveat {
  /** False if the timing of one seed can explain it. */
  readonly isCertain: boolean;
  /** Present if only the future shows whether it is a gap. Called after the hosts have kept running. */
  readonly isConfirmed?: () => boolean;
  /** Then `text` is the reason of the verdict. */
  readonly failsRun?: boolean;
  /** Present if the work could continue: what it takes besides more time. */
  readonly unawaited?: Unawaited | undefined;
}

export interface AuditedHost {
  readonly machine: Machine;
  readonly account: Account;
  readonly restart: RestartPolicy;
  readonly isOutside: boolean;
  /** False for the test, whose own work continues anyway. */
  readonly isStarted: boolean;
  /** Whether its program has nothing left to do but exit. */
  readonly isExiting: boolean;
  readonly baseline: AuditBaseline;
  /** The requests for which it waits. */
  readonly outgoing: readonly OpenRequest[];
  /** The requests for which others wait. */
  readonly incoming: readonly OpenRequest[];
}

export const isAwaitedBy = ({ knownServers }: Account, request: OpenRequest): boolean =>
  (request.level === 'request' || !knownServers.has(request.server)) && request.isAwaited?.() !== false;

const isServer = ({ machine, account }: AuditedHost): boolean =>
  account.handlesRequests || machine.process?.family().some(({ running }) => running?.tcp.isServing() === true) === true;

const hasServed = ({ received }: Account): boolean => received.request.served + received.connection.served > 0;

const isCutShort = (progress: HostProgress, whole: HostProgress): boolean =>
  progress.assertions < whole.assertions || progress.steps < whole.steps * MOSTLY_DONE;

function neverStarted({ machine: { node, process } }: AuditedHost): Gap | undefined {
  if (process?.incarnation !== 1 || process.booted || process.paused) return undefined;
  return {
    id: 'host-not-awaited',
    text: `The simulation ended right after it started the host '${node}', whose work is therefore not checked. Await its 'finished'.`,
    isCertain: true,
    unawaited: { returned: [] },
  };
}

/** A client and an endless worker look alike until the client ends, fails, or turns out to be stuck in a request. */
function unfinished(host: AuditedHost): Gap | undefined {
  const { machine, account, baseline, outgoing } = host;
  const { node, process } = machine;
  if (process === undefined || process.hasReturned || !machine.isUp || host.restart === 'always' || isServer(host)) return undefined;
  const { failures, assertions } = account;
  const usual = baseline.clients.get(node);
  const progress = { steps: process.steps, assertions };
  return {
    id: `host-not-awaited/${node}`,
    text: `The simulation ended before the host '${node}' had finished, so the rest of its work is not checked. Await its 'finished', or stop it.`,
    isCertain: !host.isExiting && usual !== undefined && isCutShort(progress, usual),
    unawaited: { returned: [] },
    isConfirmed() {
      if (account.failures > failures) return true;
      if (!process.alive) return !host.isExiting && isCutShort(progress, { steps: process.steps, assertions: account.assertions });
      return outgoing.some((request) => request.level === 'request' && account.open.has(request));
    },
  };
}

function abandoned({ machine: { node }, account, isStarted, restart }: AuditedHost): Gap | undefined {
  const requests = account.abandoned.filter((request) => isAwaitedBy(account, request));
  const [first] = requests;
  if (first === undefined && !account.droppedWork) return undefined;
  const work = first === undefined ? 'timers or I/O pending' : `a request to '${first.to}' in flight`;
  const isCertain = account.droppedWork || requests.some(isFromLastStep);
  return {
    id: `work-not-awaited/${node}`,
    text: `The host '${node}' ended with ${work}, so what would have followed is not checked. Await that work, or cancel it.`,
    isCertain,
    // An earlier request is usually the loser of a race.
    unawaited: isCertain && isStarted && restart !== 'always' ? { returned: [node] } : undefined,
  };
}

function neverServed(host: AuditedHost): Gap | undefined {
  // A fake may fail on purpose.
  if (host.isOutside && isServer(host)) return undefined;
  const { node } = host.machine;
  const { request, connection } = host.account.received;
  const hasRequests = request.served + request.failed > 0 || host.incoming.some(({ level }) => level === 'request');
  const { served, failed } = hasRequests ? request : connection;
  const id = `never-served/${node}`;
  // A fault may have kept its clients from sending anything.
  const isNeeded = failed + host.incoming.length > 0 || host.baseline.gaps.includes(id);
  if (served > 0 || !isNeeded) return undefined;
  return {
    id,
    text: `No request to '${node}' succeeded: each was refused, got a server error, or got no response. Check that it starts and responds. If it is a fake that fails on purpose, set 'outside: true'.`,
    isCertain: failed >= FAILURES_MIN,
  };
}

/** The start that is under way may be the one that succeeds, as when a database has just come up. */
function onlyCrashed({ machine, account }: AuditedHost): Gap | undefined {
  const { node, process, incarnations } = machine;
  const { failures } = account;
  const endedStarts = process === undefined ? incarnations : incarnations - 1;
  if (failures < Math.max(FAILED_STARTS_MAX, endedStarts) || hasServed(account) || account.hasExcuse) return undefined;
  const gap = { id: `only-crashed/${node}`, text: failedStartsText(node, failures, account.lastFailure), failsRun: true };
  if (process?.booted !== true) return { ...gap, isCertain: true };
  return { ...gap, isCertain: false, isConfirmed: () => account.failures > failures };
}

/** An exit code is a result only for a simulation that asks for it. */
function unnoticedExit({ machine, account: { failedExit } }: AuditedHost): Gap | undefined {
  if (failedExit === undefined || isEndWatched(machine)) return undefined;
  return {
    id: `unnoticed-exit/${machine.node}`,
    text: `${machine.node} ended unnoticed, and without a fault, with ${failedExit.why}\nIf that is intended, assert on the value of its 'finished'.`,
    isCertain: failedExit.isUndisturbed,
    failsRun: true,
  };
}

export const hiddenCrashId = (node: string): string => `hidden-crash/${node}`;

/** A fault can kill a broken server before it throws. */
function hiddenCrash({ machine: { node }, account, baseline }: AuditedHost): Gap | undefined {
  const id = hiddenCrashId(node);
  if (!baseline.gaps.includes(id) || hasServed(account) || account.finishedAfterSteps !== undefined) return undefined;
  return {
    id,
    text: `The host '${node}' neither finished nor served a request, and it crashes in a run without faults. Run with faults: 'none' to see the error.`,
    isCertain: false,
  };
}

export const GAP_RULES: readonly ((host: AuditedHost) => Gap | undefined)[] = [
  neverStarted,
  unfinished,
  abandoned,
  neverServed,
  onlyCrashed,
  unnoticedExit,
  hiddenCrash,
];
