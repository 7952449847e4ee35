/** The timer of TCP keep-alive for one end of a connection. */
import type { Micros, NodeId } from '../../../core/ports.js';
import type { KeepAlive } from '../../../core/tcp.js';
import type { Scheduled } from '../../kernel/host.js';
import { machineTimer, type Wire } from './wire.js';

export interface Probed {
  /** While data waits to be sent or acknowledged, retransmission watches the connection instead. */
  isSending(): boolean;
  probe(): void;
  /** No probe got a response. */
  giveUp(): void;
}

export class KeepAliveTimer {
  readonly #wire: Wire;
  readonly #node: NodeId;
  readonly #end: Probed;
  #timer: Scheduled | undefined;
  #heardAt: Micros;
  #unanswered = 0;

  constructor(wire: Wire, node: NodeId, end: Probed) {
    this.#wire = wire;
    this.#node = node;
    this.#end = end;
    this.#heardAt = wire.host.now();
  }

  /** The peer has shown that it is there. */
  heard(): void {
    this.#heardAt = this.#wire.host.now();
    this.#unanswered = 0;
  }

  set(settings: KeepAlive | undefined): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    if (settings !== undefined) this.#look(settings, settings.idleMicros);
  }

  #look(settings: KeepAlive, afterMicros: Micros): void {
    this.#timer = machineTimer(this.#wire, this.#node, afterMicros, () => {
      const { idleMicros, intervalMicros, probes } = settings;
      const left = this.#end.isSending() ? idleMicros : this.#heardAt + idleMicros - this.#wire.host.now();
      if (left > 0) return this.#look(settings, left);
      if (this.#unanswered++ >= probes) return this.#end.giveUp();
      this.#look(settings, intervalMicros);
      this.#end.probe();
    });
  }
}
