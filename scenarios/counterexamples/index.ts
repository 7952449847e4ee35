/** The modules whose counterexamples can be played with the runtime. */
import type { CounterexamplePlayer } from '../../src/core/counterexample.js';
import { correctParts, type KelpieParts } from '../../src/kelpie/parts.js';
import { actorStatePlayer } from './actor-state.js';
import { play } from './play.js';
import { singleActivationPlayer } from './single-activation.js';
import { walPlayer } from './wal.js';

export const players: readonly CounterexamplePlayer[] = [actorStatePlayer, singleActivationPlayer, walPlayer].map((player) => ({
  module: player.module,
  actions: player.actions,
  // A known bug of these modules is one of the Kelpie runtime.
  play: (steps, bug, invariants) => play(player, steps, (bug?.parts(correctParts) ?? correctParts) as KelpieParts, invariants),
}));
