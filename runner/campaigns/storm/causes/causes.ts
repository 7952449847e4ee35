/**
 * Contract of this directory: failures of one kind (`kind.ts`) are examined by reruns for the effects that they need (`needs.ts`), within
 * a budget (`examine.ts`). A kind and its needs make a group (`failures.ts`), which a team may accept (`acceptance.ts`).
 * The run of an accepted failure then goes on past it, and its next failure is examined like any other.
 */
import { z } from 'zod';
import { FAILURE_SCHEMA } from '../seed-result.js';

/** Effects of faults, the mildest first. A failure that needs no fault has the `PLANNED_NEEDS` that it needs, if any. */
export type Needs = readonly string[];

export const EXAMINED_SCHEMA = z.strictObject({
  /** Of the failure in the plan. */
  position: z.int().min(0),
  /** How many accepted failures of its run came before it. */
  depth: z.int().min(0).optional(),
  /** Each is enough for the failure. Empty if the reruns did not find out. */
  causes: z.array(z.array(z.string()).readonly()).readonly(),
  /** Whether the run was seen to lose its failure without all of these causes. */
  isComplete: z.boolean(),
  reruns: z.int().min(0),
  /** How the run goes on past it. Absent unless it was accepted, and a rerun was left. */
  sequel: z.union([z.enum(['passes', 'cut-short']), FAILURE_SCHEMA]).optional(),
});

export type Examined = Readonly<z.infer<typeof EXAMINED_SCHEMA>>;

/** What one command has examined. */
export const EXAMINATION_SCHEMA = z.strictObject({ failures: z.array(EXAMINED_SCHEMA).readonly(), rerunsMax: z.int().min(0) });

export type Examination = Readonly<z.infer<typeof EXAMINATION_SCHEMA>>;

/** Stands for the scenario in the ids of all built-in ones, since they test one program. */
export const BUILT_IN = 'kelpie';

/** Begins the id of every group of this kind. */
export const kindIdOf = (scenario: string, kind: string): string => `${scenario}/${kind}@`;

/** Users store these ids, so they never change. */
export const groupIdOf = (kindId: string, needs: Needs): string => `${kindId}${needs.length === 0 ? 'no-fault' : needs.join('+')}`;
