/** What a seed decides for a workload: the length of its work, how crowded it is, its operations, absent nodes, and a time in which nothing is sent. */
import type { Micros, Random } from '../../core/ports.js';
import { micros } from '../sim.js';
import { type Absentees, generateAbsences } from './absences.js';
import { generate, NUMBERS, type PlannedOperation, type Sizes, withIdleTime } from './generate.js';

const DURATIONS_MS: readonly number[] = [2_000, 4_000, 8_000, 16_000];
/** In eighths of `idleMs`. Half of the seeds have no idle time. */
const IDLE_EIGHTHS: readonly number[] = [0, 0, 1, 8];

const CROWDED_ONE_IN = 5;

export interface PlanOptions extends Absentees<boolean> {
  readonly kinds: readonly string[];
  readonly clients: number;
  readonly operations: number;
  /** The sizes of a crowded seed. */
  readonly crowd: Omit<Sizes, 'durationMicros'>;
  readonly durationMs: number | undefined;
  readonly idleMs: number;
}

export interface Plan {
  readonly chaosMicros: readonly Micros[];
  readonly draw: (random: Random, chaosMicros: Micros) => readonly PlannedOperation[];
  /** With every node present, and without idle time. */
  readonly sample: (random: Random, chaosMicros: Micros) => readonly PlannedOperation[];
}

export function planOf(options: PlanOptions): Plan {
  const { kinds, clients, operations, crowd, durationMs, idleMs } = options;
  const durations = (durationMs === undefined ? DURATIONS_MS : [durationMs]).map(micros);
  const idles = idleMs === 0 ? [0] : IDLE_EIGHTHS.map((eighths) => micros((idleMs * eighths) / 8));
  // Idle time is part of the chaos phase, so that faults also act in it and after it.
  const phases = idles.flatMap((idle) => durations.map((duration) => ({ length: duration + idle, idle })));
  const sample: Plan['sample'] = (random, durationMicros) => generate(random, kinds, { clients, operations, durationMicros });
  return {
    chaosMicros: phases.map(({ length }) => length),
    sample,
    draw(random, chaosMicros) {
      const idle = phases.find(({ length }) => length === chaosMicros)?.idle ?? 0;
      const durationMicros = chaosMicros - idle;
      const own = random.fork('crowd');
      const work = own.chance(1, CROWDED_ONE_IN)
        ? generate(random, kinds, { ...crowd, durationMicros }, own.chance(1, 2) ? own.int(NUMBERS) : undefined)
        : sample(random, durationMicros);
      const planned = [...work, ...generateAbsences(random, options, { clients, operations, durationMicros })];
      planned.sort((a, b) => a.atMicros - b.atMicros);
      return withIdleTime(random.fork('idle'), planned, idle);
    },
  };
}
