/** What one run shows of a rule, as plain data. */

export type Moment = 'at the start' | 'after a commit' | 'after a response' | 'once settled';

export interface Breach {
  readonly moment: Moment;
  /** The rows that break the rule, or the error that it has thrown. */
  readonly lines: readonly string[];
  readonly hasThrown: boolean;
}

export interface Checked {
  readonly name: string;
  readonly when: 'always' | 'settled';
  /** How often it has held or was broken. */
  checks: number;
  /** The first one. The rule is not checked after it. */
  breach?: Breach;
  /** Why its last check was not possible, as while a store was down. */
  obstacle?: string | undefined;
  /** It is async, so only a run of its own can check it. */
  needsOwnRun?: true;
}
