/** Tells invariants what a step does to its cluster. They accept a retry, an alarm or a delay only after a cause. */
import type { Cause } from '../../../invariants/shared/causes.js';
import type { Micros, Platform } from '../../../src/core/ports.js';
import { SECOND } from '../../../src/core/time.js';
import type { ProbeEvent } from '../../../src/kelpie/events/probe-events.js';

const SLOWING: readonly Cause[] = ['fault', 'slowing-fault'];

const CAUSES = {
  network: [...SLOWING, 'network'],
  database: [...SLOWING, 'database'],
  disk: ['fault', 'disk'],
  'full store': [...SLOWING, 'database', 'full-store', 'full-reserve'],
  damage: [...SLOWING, 'database', 'damaged-record'],
  'scripted peer': [...SLOWING, 'network', 'malformed-message'],
} as const satisfies Readonly<Record<string, readonly Cause[]>>;

export type TroubleKind = keyof typeof CAUSES;

/** The same trouble again within this time has no event. Its aftermath is longer. */
const REPEAT_MICROS: Micros = SECOND;

export class Troubles {
  readonly #platform: Platform;
  readonly #lastMicros = new Map<string, Micros>();

  /** @param platform that of the drill's own host */
  constructor(platform: Platform) {
    this.#platform = platform;
  }

  /** For trouble that lasts until the step ends. `words` say what the drill does. */
  begin(trouble: TroubleKind, words: string): void {
    this.#emit({ type: 'trouble.begin', trouble, label: words, words, causes: CAUSES[trouble] });
  }

  /** For a single act, such as the loss of a message. */
  note(trouble: TroubleKind, words: string): void {
    const now = this.#platform.clock.monotonicMicros();
    if (now - (this.#lastMicros.get(words) ?? Number.NEGATIVE_INFINITY) < REPEAT_MICROS) return;
    this.#lastMicros.set(words, now);
    this.begin(trouble, words);
    this.#emit({ type: 'trouble.end', trouble, label: words });
  }

  #emit(event: ProbeEvent): void {
    this.#platform.tracer.emit(event);
  }
}
