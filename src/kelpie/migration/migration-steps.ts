/**
 * The order of a migration's steps. Until the move, every failure returns the actor to its source. After the move the target owns the
 * actor: if the order to start it is lost, the next call there claims it.
 */
import type { MigrationEvent } from '../events/kelpie-events.js';
import { KelpieError } from '../values/errors.js';

export type AbortedStep = Extract<MigrationEvent, { readonly type: 'migrate.abort' }>['step'];

/** The steps of one migration, carried out by its source. Errors: any `KelpieError`. */
export interface MigrationSteps {
  /** The target agrees to take the actor. */
  prepare(): Promise<void>;
  /** The actor serves its waiting calls and stops. The source keeps the claim. */
  stop(): Promise<void>;
  /** The target learns which state it must find. Its lease counts from then. */
  transfer(): Promise<void>;
  /** Placement and lease pass to the target. */
  move(): Promise<void>;
  /** Asks the target to start the actor. Never rejects. */
  start(): Promise<void>;
  /** Sends waiting callers to the target. */
  redirect(): void;
  /** The target forgets the migration, and the source activates the actor again. Never throws. */
  abort(step: AbortedStep, error: KelpieError): void;
}

/** Runs the steps. After a failure it aborts the migration and throws. */
export async function migrate(steps: MigrationSteps): Promise<void> {
  const beforeMove: readonly AbortedStep[] = ['prepare', 'stop', 'transfer', 'move'];
  for (const step of beforeMove) {
    try {
      await steps[step]();
    } catch (error) {
      steps.abort(step, KelpieError.from(error));
      throw error;
    }
  }
  await steps.start();
  steps.redirect();
}
