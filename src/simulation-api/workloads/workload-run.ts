/**
 * One run of a workload: it waits for the nodes, runs the clients under faults, heals, and reads from every node. Updates after healing can
 * repair what the faults have broken, so they come only after the first final reads.
 */
import { checkWeak, isWeak } from '../../checkers/weak/check-weak.js';
import { CONSISTENCY_DEFAULT } from '../../checkers/transactions/transaction.js';
import { WITHOUT_FAULTS } from '../../core/invariant.js';
import type { WrongValue } from '../../core/run.js';
import type { Evidence } from '../checks.js';
import { NAMESAKE, RecordedHistory, weakViolation } from '../history.js';
import { undecidedCheck } from '../running-checks.js';
import type { HostContext } from '../sim.js';
import type { Running } from '../simulation.js';
import { choiceOf, type PlannedOperation } from './generate.js';
import type { Guarantee, Session } from './guarantee.js';
import { Recorder } from './recorder.js';
import type { GuaranteeName, WorkloadOptions, WorkloadSystem } from './workload-types.js';
import { lostValues, type NodeOf, valuesOfFindings } from './wrong-values.js';

const SETUP_CLIENT = 'setup-client';
const FINAL_CLIENT = 'final-client';
const clientName = (client: number): string => `client-${client}`;
export const clientNames = (clients: number): readonly string[] => [
  SETUP_CLIENT,
  ...Array.from({ length: clients }, (_, at) => clientName(at + 1)),
  FINAL_CLIENT,
];

/** The pause between two attempts doubles from the first to the longest. */
const PAUSE_MS_FIRST = 100;
const PAUSE_MS_MAX = 3_200;
/** One failed read does not spoil a round, since a system may abort some even without faults. */
const READ_ATTEMPTS = 3;
/** How long a fault may go on after the last operation. Leases often have to expire before a bug shows. */
const LINGER_MS_MAX = 30_000;
const LINGER_STEP_MS = 250;
/** One in so many of the generated updates must succeed, or further ones are made after healing. */
const SUCCESS_ONE_IN = 4;

export type Settings = WorkloadOptions & Required<Pick<WorkloadOptions, 'operationTimeoutMs' | 'withinMs' | 'settleMs'>>;

const evidenceOf = (wrongValues: readonly WrongValue[]): Evidence => (wrongValues.length === 0 ? {} : { wrongValues });

export class WorkloadRun<Name extends GuaranteeName> {
  readonly #running: Running;
  readonly #guarantee: Guarantee<Name>;
  readonly #system: WorkloadSystem<Name>;
  readonly #settings: Settings;
  readonly #recorder: Recorder;
  readonly #session: Session<unknown>;
  readonly #planned: readonly PlannedOperation[];
  readonly #nodeOf: NodeOf = (invocation) => this.#recorder.nodeOf(invocation);
  /** The latest final reads, while they lack something. */
  #wrongViews: ReadonlyMap<string, unknown> | undefined;

  constructor(running: Running, guarantee: Guarantee<Name>, system: WorkloadSystem<Name>, settings: Settings) {
    this.#running = running;
    this.#guarantee = guarantee;
    this.#system = system;
    this.#settings = settings;
    this.#planned = running.stage.workload.operations as readonly PlannedOperation[];
    this.#recorder = new Recorder({ nodes: system.nodes, timeoutMs: settings.operationTimeoutMs, functions: guarantee.functions });
    let values = 0;
    this.#session = guarantee.start(system, {
      options: settings,
      nodeCount: new Set(system.nodes).size,
      next: () => ++values,
      invocations: () => this.#recorder.history?.invocations ?? [],
    });
  }

  async run(): Promise<void> {
    const { sim, stage } = this.#running;
    await sim.host(SETUP_CLIENT, (host) => this.#awaitNodes(host)).finished;
    this.#recorder.history = this.#newHistory();
    this.#recorder.successes.clear();
    await stage.phases?.beginChaos();
    await this.#work();
    for (let waited = 0; waited < LINGER_MS_MAX && stage.quietSinceMicros() === undefined; waited += LINGER_STEP_MS)
      await sim.sleep(LINGER_STEP_MS);
    await stage.phases?.heal();
    await sim.host(FINAL_CLIENT, async (host) => {
      await this.#finalReads(host, false);
      await this.#moreOperations(host);
      await host.sleep(this.#settings.settleMs);
      await this.#finalReads(host, true);
    }).finished;
    if (this.#recorder.hasMetNamesake) stage.caveat(NAMESAKE);
    this.#checkWeakHistory();
    const whyUndecided = this.#session.whyUndecided?.();
    if (whyUndecided !== undefined) stage.caveat(undecidedCheck(this.#settings.guarantee, whyUndecided));
  }

  /** Other histories than weak ones are checked as those of `sim.history` are. */
  #newHistory(): RecordedHistory | undefined {
    const { model } = this.#guarantee;
    if (model === undefined) return undefined;
    if (this.#session.weak !== undefined) return new RecordedHistory(model, CONSISTENCY_DEFAULT);
    const { consistency = CONSISTENCY_DEFAULT } = this.#settings;
    return this.#running.checks.history(model, model === 'list-append' ? { consistency } : {});
  }

  #awaitNodes(host: HostContext): Promise<void> {
    let isOpen = false;
    return this.#until(host, 'every node is ready', async (attempt) => {
      isOpen ||= (await this.#session.open?.(this.#recorder.caller(host, attempt))) ?? true;
      const views = isOpen ? await this.#views(host) : undefined;
      return views === undefined ? this.#recorder.lastProblem : this.#session.unready?.(views);
    });
  }

  async #work(): Promise<void> {
    const { sim } = this.#running;
    const begunMs = sim.now();
    const clients = [...new Set(this.#planned.map(({ client }) => client))].map((client) =>
      sim.host(clientName(client), async (host) => {
        for (const operation of this.#planned.filter((one) => one.client === client)) {
          await host.sleep(Math.max(0, begunMs + operation.atMicros / 1_000 - sim.now()));
          await this.#session.perform(operation, this.#recorder.caller(host, operation.node));
        }
      }),
    );
    for (const client of clients) await client.finished;
  }

  #finalReads(host: HostContext, isLast: boolean): Promise<void> {
    let lacking: string | undefined;
    return this.#until(host, this.#guarantee.statement, async () => {
      for (const at of this.#system.nodes.keys()) await this.#session.probe?.(this.#recorder.caller(host, at));
      const views = await this.#views(host);
      // A read that fails in the last round must not hide what the rounds before have found.
      if (views === undefined) return `${lacking === undefined ? '' : `${lacking}; then `}${this.#recorder.lastProblem}`;
      lacking = this.#session.pending(views, isLast);
      this.#wrongViews = lacking === undefined ? undefined : views;
      return lacking;
    });
  }

  /** Without these, a system that rejects everything would pass. */
  #moreOperations(host: HostContext): Promise<void> {
    const { kinds } = this.#guarantee;
    const [update] = kinds;
    const { successes } = this.#recorder;
    const count = (kind: string): number => successes.get(kind) ?? 0;
    const updates = Math.max(count(update) + 1, Math.ceil(this.#planned.filter(({ kind }) => kind === update).length / SUCCESS_ONE_IN));
    const due = (): string | undefined => kinds.find((kind) => kind in this.#system && count(kind) < (kind === update ? updates : 1));
    const random = host.random.fork('operations');
    let node = 0;
    return this.#until(host, 'enough operations succeed', async () => {
      for (let kind = due(), failures = 0; kind !== undefined; kind = due()) {
        const before = count(kind);
        await this.#session.perform(choiceOf(random, kind), this.#recorder.caller(host, node));
        if (count(kind) > before) continue;
        node++;
        if (++failures === this.#system.nodes.length) return `${kind} has succeeded ${before} times; ${this.#recorder.lastProblem}`;
      }
      return undefined;
    });
  }

  /** Undefined if a node does not respond. */
  async #views(host: HostContext): Promise<ReadonlyMap<string, unknown> | undefined> {
    const views = new Map<string, unknown>();
    for (const [at, node] of this.#system.nodes.entries()) {
      let view: unknown;
      for (let left = READ_ATTEMPTS; left > 0 && view === undefined; left--)
        view = await this.#session.read(this.#recorder.caller(host, at));
      if (view === undefined) return undefined;
      views.set(node, view);
    }
    return views;
  }

  /** Repeats the attempt until it has no complaint. Fails the run if one that began after `withinMs` still has. */
  async #until(host: HostContext, check: string, attempt: (count: number) => Promise<string | undefined>): Promise<void> {
    const { sim, checks } = this.#running;
    const { withinMs } = this.#settings;
    const endMs = sim.now() + withinMs;
    for (let count = 0, pauseMs = PAUSE_MS_FIRST; ; count++, pauseMs = Math.min(2 * pauseMs, PAUSE_MS_MAX)) {
      const isLate = sim.now() >= endMs;
      const seen = await attempt(count);
      if (seen === undefined) return checks.judge(check, undefined);
      if (isLate) {
        // A wrong history explains more than the wait that follows from it.
        this.#checkWeakHistory();
        const expected = `${check} within ${withinMs} ${WITHOUT_FAULTS}`;
        return checks.judge(check, { check, expected, seen, evidence: undefined }, evidenceOf(this.#lostValues()));
      }
      await host.sleep(Math.max(1, Math.min(pauseMs, endMs - sim.now())));
    }
  }

  #lostValues(): readonly WrongValue[] {
    const views = this.#wrongViews;
    const missing = views && this.#session.missing?.(views);
    if (views === undefined || missing === undefined) return [];
    return lostValues(missing, views, this.#recorder.history?.invocations ?? [], this.#nodeOf);
  }

  #checkWeakHistory(): void {
    const { model, againstRepetition } = this.#guarantee;
    const { weak } = this.#session;
    const { history } = this.#recorder;
    if (model === undefined || weak === undefined || history === undefined) return;
    const input = { file: `the history of a ${model}`, invocations: history.invocations, initial: weak.initial };
    if (!isWeak(model, input)) throw new RangeError(`${model} is no weak model`);
    const { statement, violations, allowed } = checkWeak(model, input);
    const forbidden = [...violations, ...allowed].filter((finding) => weak.forbids(finding));
    const expected = forbidden[0]?.kind === 'stale' ? "a read has all that was known before it, unless 'staleReads' is set" : statement;
    const rule = forbidden[0]?.kind === 'duplicated' ? againstRepetition : undefined;
    this.#running.checks.judge(model, weakViolation(model, { statement: expected, violations: forbidden }), {
      ...evidenceOf(valuesOfFindings(forbidden, this.#nodeOf)),
      ...(rule === undefined ? {} : { statement: rule, expected: rule }),
    });
  }
}
