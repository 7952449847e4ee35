/** Records during a run what each host has begun and what became of it. It schedules and emits nothing. */
import type { Names } from '../../core/environment.js';
import type { NodeId } from '../../core/ports.js';
import type { OutgoingRequest, RequestOutcome, WorkLog } from '../../core/workload-audit.js';
import type { Kernel } from '../kernel/kernel.js';
import type { Process } from '../kernel/process.js';

/** Bounds a host that restarts again and again. */
const ABANDONED_MAX = 100;

/** The part of `HostControl` that the ledger reads. */
interface Interventions {
  readonly calmPeriod: number | undefined;
}

export interface OpenRequest extends OutgoingRequest {
  /** The machine that `to` names, or `to` itself if there is none. */
  readonly server: string;
  readonly process: Process;
  /** The step of the process that sent it. */
  readonly step: number;
  /** See `HostControl.calmPeriod`. */
  readonly period: number | undefined;
}

export class Account {
  readonly open = new Set<OpenRequest>();
  /** Requests that were open when its program ended by itself. */
  readonly abandoned: OpenRequest[] = [];
  /** Servers to which its requests are known, so that its connections there say nothing new. */
  readonly knownServers = new Set<string>();
  /** What became of the requests that were sent to it. */
  readonly received = { request: { served: 0, failed: 0 }, connection: { served: 0, failed: 0 } };
  handlesRequests = false;
  assertions = 0;
  sentRequests = 0;
  /** The steps of its process, once that has ended by itself. */
  finishedAfterSteps: number | undefined;
  /** Its function returned without waiting at all, and left timers or I/O behind. */
  droppedWork = false;
  /** Errors and exit codes other than 0. */
  failures = 0;
  lastFailure = '';
  /** Whether it failed while the scenario had disturbed the system by hand. */
  hasExcuse = false;
  /** Present if it has exited with a code other than 0 and is not restarted, and the scenario had done nothing to the system. */
  failedExit: { readonly why: string; readonly isUndisturbed: boolean } | undefined;

  abandon(request: OpenRequest): void {
    for (const [index, earlier] of this.abandoned.entries()) {
      if (earlier.process !== request.process && !earlier.process.alive) this.abandoned[index] = withoutProgram(earlier);
    }
    if (this.abandoned.length < ABANDONED_MAX) this.abandoned.push(request);
  }
}

const NOT_AWAITED = (): boolean => false;

/** A dead process cancels nothing more, and its `isAwaited` would keep it in memory. */
const withoutProgram = ({ isAwaited, ...request }: OpenRequest): OpenRequest =>
  isAwaited?.() === false ? { ...request, isAwaited: NOT_AWAITED } : request;

export class Ledger {
  readonly #kernel: Kernel;
  readonly #hosts: Interventions;
  readonly #names: Names;
  readonly #accounts = new Map<NodeId, Account>();

  constructor(kernel: Kernel, hosts: Interventions, names: Names) {
    this.#kernel = kernel;
    this.#hosts = hosts;
    this.#names = names;
  }

  of(node: NodeId): Account {
    const known = this.#accounts.get(node);
    if (known !== undefined) return known;
    const account = new Account();
    this.#accounts.set(node, account);
    return account;
  }

  attach(process: Process): WorkLog {
    const account = this.of(process.node);
    process.endings.push(() => {
      for (const request of account.open) if (request.process === process) account.open.delete(request);
    });
    return {
      serves() {
        account.handlesRequests = true;
      },
      requests: (given) => {
        const server = this.#accounts.get(given.to)?.handlesRequests === true ? given.to : (this.#names.find(given.to) ?? given.to);
        const request: OpenRequest = { server, process, step: process.steps, period: this.#hosts.calmPeriod, ...given };
        if (process.alive) account.open.add(request);
        // A connection pool sends a query one tick after the call, when the function has returned.
        else if (process.hasReturned) account.abandon(request);
        if (given.level === 'request') account.knownServers.add(server);
        if (given.level === 'request') account.sentRequests++;
        return (outcome) => {
          if (account.open.delete(request)) this.#settle(request, outcome);
        };
      },
    };
  }

  /** Whether the scenario has neither stopped a host nor cut a link while the request was open. */
  isUndisturbed({ period }: OpenRequest): boolean {
    return period !== undefined && period === this.#hosts.calmPeriod;
  }

  /** The main process of a host is about to end by itself, without an error. */
  finishes(process: Process): void {
    const account = this.of(process.node);
    account.finishedAfterSteps = process.steps;
    account.droppedWork ||= process.hasReturned && process.steps <= 1 && this.#kernel.hasEventsOf(process);
    for (const request of account.open) {
      // The error of a request that it has just cancelled will never come.
      if (request.level === 'request' && request.isAwaited?.() === false) this.#settle(request, 'failed');
      if (this.isUndisturbed(request) || isFromLastStep(request)) account.abandon(request);
      if (request.process === process) account.open.delete(request);
    }
  }

  failed({ node }: Process, why: string): void {
    const account = this.of(node);
    account.failures++;
    account.lastFailure = why;
    account.hasExcuse ||= this.#hosts.calmPeriod === undefined;
  }

  #settle(request: OpenRequest, outcome: RequestOutcome): void {
    // A name without a host has a caveat of its own.
    if (!this.#accounts.has(request.server) && this.#names.find(request.server) === undefined) return;
    const counts = this.of(request.server).received[request.level];
    if (outcome === 'served') counts.served++;
    else if (outcome === 'connected') counts.failed = 0;
    else if (outcome === 'failed' && this.isUndisturbed(request)) counts.failed++;
  }
}

export const isFromLastStep = ({ process, step }: OpenRequest): boolean => process.steps === step;
