/** Remembers by how much a fault has moved each wall clock, so that healing can set it right, as a time service would. */
import type { Micros, NodeId } from '../src/core/ports.js';
import type { Budget, World } from '../src/core/seams.js';

/** One day. */
export const CLOCK_MICROS_MAX: Micros = 86_400_000_000;

/** The largest error of a wall clock that the scenario must survive. */
export const clockSkewMax = (budget: Budget): Micros => budget.clockSkewMicrosMax;

export interface ShiftedClocks {
  shift(node: NodeId, micros: Micros): void;
  /** Undoes all shifts. */
  restore(): void;
}

export function shiftedClocks(world: World): ShiftedClocks {
  const moved = new Map<NodeId, Micros>();
  return {
    shift(node, micros) {
      if (micros !== 0 && world.clock.jump(node, micros)) moved.set(node, (moved.get(node) ?? 0) + micros);
    },
    restore() {
      for (const [node, micros] of moved) if (micros !== 0) world.clock.jump(node, -micros);
    },
  };
}
