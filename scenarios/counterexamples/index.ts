/** The modules whose counterexamples can be played with the runtime. */
import type { CounterexamplePlayer } from '../../src/core/counterexample.js';
import { actorStatePlayer } from './actor-state.js';
import { play } from './play.js';
import { singleActivationPlayer } from './single-activation.js';
import { walPlayer } from './wal.js';

export const players: readonly CounterexamplePlayer[] = [actorStatePlayer, singleActivationPlayer, walPlayer].map((player) => ({
  module: player.module,
  actions: player.actions,
  play: (steps, invariants) => play(player, steps, invariants),
}));
