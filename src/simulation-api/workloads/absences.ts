/** Nodes that join late or restart. Each absence is an operation of the case, which ends with a stream of writes while the node catches up. */
import { ABSENCES } from '../../core/absence-kinds.js';
import type { HostHandle } from '../../core/hosts.js';
import type { Micros, Random } from '../../core/ports.js';
import type { Caveat } from '../../core/run.js';
import { absenceControlOf } from '../../sim/hosts/hosts.js';
import type { HostContext } from '../sim.js';
import { choiceOf, NUMBERS, type PlannedOperation, type Sizes } from './generate.js';
import type { Missing } from './guarantee.js';

const JOIN = ABSENCES['late-join'].operation;
const RESTART = ABSENCES['planned-restart'].operation;
const ABSENCES_MAX = 2;
const WRITES_MIN = 6;
const WRITES_MAX = 16;
/** Without gaps the writes keep pace with a handshake on any network. With gaps they meet a start that waits for timers. */
const GAPS_MICROS: readonly Micros[] = [0, 0, 0, 10_000, 200_000];
const AWAY_MICROS: readonly Micros[] = [0, 100_000, 1_000_000, 5_000_000];
/** A program that ignores SIGTERM is killed after this time, unless that effect is left out. */
const STOP_MS = 5_000;
/** Longer than any boot. */
const BOOT_MS_MAX = 60;

/** The most operations that the absences of one kind add to a run, and the longest that they wait. */
export const ABSENCE_BOUNDS = {
  operations: ABSENCES_MAX * (WRITES_MAX + 1),
  ms: ABSENCES_MAX * (STOP_MS + BOOT_MS_MAX + (Math.max(...AWAY_MICROS) + WRITES_MAX * Math.max(...GAPS_MICROS)) / 1_000),
} as const;

export interface Absence extends PlannedOperation {
  /** How many operations follow the start of the node. */
  readonly writes: number;
  readonly gapMicros: Micros;
  readonly awayMicros: Micros;
}

export const isAbsence = (operation: PlannedOperation): operation is Absence => operation.kind === JOIN || operation.kind === RESTART;

/** The hosts that may be absent in each way. */
export interface Absentees<T> {
  readonly lateJoins: T;
  readonly restarts: T;
}

export function generateAbsences(random: Random, wanted: Absentees<boolean>, { clients, durationMicros }: Sizes): readonly Absence[] {
  const ofKind = (kind: string, own: Random): readonly Absence[] =>
    Array.from({ length: own.between(0, ABSENCES_MAX) }, () => ({
      client: own.between(1, clients),
      atMicros: own.int(durationMicros),
      node: own.int(NUMBERS),
      ...choiceOf(own, kind),
      writes: own.between(WRITES_MIN, WRITES_MAX),
      gapMicros: own.pick(GAPS_MICROS),
      awayMicros: kind === JOIN ? 0 : own.pick(AWAY_MICROS),
    }));
  return [...(wanted.lateJoins ? ofKind(JOIN, random.fork(JOIN)) : []), ...(wanted.restarts ? ofKind(RESTART, random.fork(RESTART)) : [])];
}

type Host = HostHandle<unknown>;

const begunTooEarly = (node: string): Caveat => ({
  id: `never-late/${node}`,
  text: `'${node}' could not join late: it had begun to run when the workload's function returned, and the effect 'shutdown' is left out. Start it after the function's last 'await'.`,
});

export class Absences {
  readonly #nodes: readonly string[];
  readonly #hosts: Absentees<readonly Host[]>;
  readonly #absent = new Set<Host>();
  readonly #latestValue: () => number;
  /** For each host that an absence has started, the latest value by then, and by the end of the writes that followed. */
  readonly #starts = new Map<string, { readonly before: number; after: number }>();

  constructor(nodes: readonly string[], hosts: Absentees<readonly Host[]>, latestValue: () => number) {
    this.#latestValue = latestValue;
    this.#nodes = nodes;
    this.#hosts = hosts;
  }

  get isAnyAbsent(): boolean {
    return this.#absent.size > 0;
  }

  /** Those that clients can use now, or all of them if there are none. */
  present(nodes: readonly string[]): readonly string[] {
    const present = nodes.filter((node) => ![...this.#absent].some(({ name }) => name === node));
    return present.length > 0 ? present : nodes;
  }

  /** Keeps the late hosts from starting, and shuts down those that have begun. One node always stays. Resolves to the caveats. */
  async holdBack(planned: readonly PlannedOperation[]): Promise<readonly Caveat[]> {
    const late: Host[] = [];
    for (const absence of planned.filter(({ kind }) => kind === JOIN)) {
      const host = this.#hostOf(absence);
      if (host !== undefined && this.#nodes.some((node) => ![host, ...late].some(({ name }) => name === node))) late.push(host);
    }
    const stops: Promise<void>[] = [];
    const caveats: Caveat[] = [];
    for (const host of new Set(late)) {
      const control = absenceControlOf(host);
      const isHeldBack = control.holdBack();
      if (isHeldBack || control.mayShutDown) this.#absent.add(host);
      else caveats.push(begunTooEarly(host.name));
      if (!isHeldBack && control.mayShutDown) stops.push(control.shutDown(STOP_MS));
    }
    for (const stopped of stops) await stopped;
    return caveats;
  }

  /** For a system that does not get ready without them. */
  admitAll(): void {
    for (const host of this.#absent) host.restart();
    this.#absent.clear();
  }

  /** @param operate performs one operation. It gets the host that has just started, if there is one. */
  async perform(absence: Absence, client: HostContext, operate: (started?: string) => Promise<unknown>): Promise<void> {
    const host = this.#hostOf(absence);
    if (host === undefined) return;
    if (absence.kind === RESTART) {
      // As an operator would, it restarts a node only while the others are there.
      if (this.isAnyAbsent || !this.#hosts.restarts.every((other) => other.isUp && !absenceControlOf(other).isUpgrading())) return;
      this.#absent.add(host);
      await absenceControlOf(host).shutDown(STOP_MS);
      await operate();
      await client.sleep(absence.awayMicros / 1_000);
    }
    if (!this.#absent.has(host)) return;
    host.restart();
    const start = { before: this.#latestValue(), after: this.#latestValue() };
    this.#starts.set(host.name, start);
    for (let waited = 0; waited < BOOT_MS_MAX && !host.isUp; waited++) await client.sleep(1);
    this.#absent.delete(host);
    for (let left = absence.writes; left > 0; left--) {
      await operate(host.name);
      start.after = this.#latestValue();
      await client.sleep(absence.gapMicros / 1_000);
    }
  }

  /** To lack old writes, those during the start, or later ones are three different bugs, so their reports differ. */
  describe({ node = '', values }: Missing): string {
    const start = this.#starts.get(node);
    if (start === undefined || values.length === 0) return '';
    if (Math.min(...values) <= start.before) return ` (written in part before ${node} started)`;
    return Math.max(...values) <= start.after ? ` (written just as ${node} started)` : ` (written after ${node} started)`;
  }

  #hostOf({ kind, node }: PlannedOperation): Host | undefined {
    const hosts = kind === JOIN ? this.#hosts.lateJoins : this.#hosts.restarts;
    return hosts[node % hosts.length];
  }
}
