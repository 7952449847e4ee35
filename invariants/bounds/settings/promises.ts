/** The contract of this directory: every setting promises something in both directions, and the table says who checks it. */
import type { Direction, Rule } from '../../shared/tables/bounds.js';

/** Another invariant checks this direction. */
export interface Elsewhere {
  readonly checkedBy: string;
}

/** Storms do not check this direction. */
export interface Unchecked {
  /** Why not, as a sentence. */
  readonly unchecked: string;
}

export const RETIRED: Unchecked = { unchecked: 'Rules for these killed no mutant that the other checks miss.' };

export type Side = readonly [Rule, ...Rule[]] | Elsewhere | Unchecked;

/** By the name of the setting, with `agents.` or `sandboxPool.` before those of these parts. */
export type Promises = Readonly<Record<string, Readonly<Record<Direction, Side>>>>;

export const rulesOf = (side: Side): readonly Rule[] => ('length' in side ? side : []);

/** Ids that rows report. Each was an invariant, and saved cases and programs name it. */
export const TIMEOUTS = 'timeouts-are-enforced';
export const WAITS = 'waits-are-kept';
export const COUNTS = 'counts-match-settings';
export const QUEUES = 'bounded-queues';
export const PERIODS = 'periods-are-kept';
export const COOL_DOWN = 'moves-cool-down';
export const PLACEMENT = 'placement-follows-its-strategy';
export const UNDER_LEASE = 'answers-under-lease';
